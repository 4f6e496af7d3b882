//! Contains the engine of the player, and unpacks it in the browser.
//!
//! LZMA makes the engine a quarter smaller than gzip does, but browsers cannot decode it.

use std::sync::LazyLock;

const PACKED: &[u8] = include_bytes!(env!("PACKED_ENGINE"));

static ENGINE: LazyLock<Vec<u8>> = LazyLock::new(|| {
    let mut packed = PACKED;
    let mut engine = Vec::new();
    lzma_rs::lzma_decompress(&mut packed, &mut engine).expect("`.ci/engine` packed it");
    engine
});

/// The address of the unpacked engine.
#[unsafe(no_mangle)]
extern "C" fn address() -> *const u8 {
    ENGINE.as_ptr()
}

/// The length of the unpacked engine.
#[unsafe(no_mangle)]
extern "C" fn length() -> usize {
    ENGINE.len()
}

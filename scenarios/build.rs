//! Sets `cfg(unoptimized)`. Such a program recommends the optimized one for long searches, and its
//! tests leave out those that run many seeds.

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    println!("cargo::rustc-check-cfg=cfg(unoptimized, fuzzing, player_engine)");
    if std::env::var_os("OPT_LEVEL").is_some_and(|level| level == "0") {
        println!("cargo::rustc-cfg=unoptimized");
    }
}

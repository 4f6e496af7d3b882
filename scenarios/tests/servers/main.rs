//! `partitura audit` against real servers on loopback. Each test of a system audits it, kills a
//! member, and compares what happens with what the audit has said.
//!
//! The hosts are 127.0.0.1 to 127.0.0.3, which Linux routes without any setup.

#![cfg(target_os = "linux")]
#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

mod ensembles;
mod lab;
mod redis;
mod refusals;
mod saved;

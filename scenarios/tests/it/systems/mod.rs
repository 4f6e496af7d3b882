//! The protocols and their catalog, also compared with the real systems.

pub(crate) mod acceptance;
pub(crate) mod catalog;
mod comparison;
mod consul;
pub(crate) mod every_run;
mod every_step;
mod hbase;
pub(crate) mod hermitage;
mod interleavings;
mod keepalived;
mod registries;

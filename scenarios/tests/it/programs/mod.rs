//! Programs of users, in any language.

mod assignment;
mod node;
pub(crate) mod virtual_clock;

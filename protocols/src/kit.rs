//! Parts that protocols share: those of the crate `protocols-kit`, and the derives [`Fact`],
//! [`Message`] and [`Timer`].

pub use protocols_derive::{Fact, Message, Timer};
pub use protocols_kit::*;

/// The names that a small protocol needs: `use protocols::kit::prelude::*`.
pub mod prelude {
    pub use protocols_derive::{Fact, Message, Timer};
    pub use protocols_kit::prelude::*;
}

//! Parts that protocols share: those of the crate `protocols-kit`, and the derives [`Fact`],
//! [`Message`], [`Settings`] and [`Timer`], whose attributes [`protocols_derive`] describes.

pub use protocols_derive::{
    KitFact as Fact, KitMessage as Message, KitSettings as Settings, KitTimer as Timer,
};
pub use protocols_kit::*;

/// The names that a small protocol needs: `use protocols::kit::prelude::*`.
pub mod prelude {
    pub use protocols_kit::prelude::*;

    pub use super::{Fact, Message, Timer};
}

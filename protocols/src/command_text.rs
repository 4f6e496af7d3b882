//! Commands of an administrator that a file gives as a text, or as an object with fields.

use std::fmt;
use std::marker::PhantomData;

use serde::Deserializer;
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, Visitor};

/// A command with both forms.
pub(crate) trait TextOrObject: Sized {
    /// A command for error messages.
    const EXAMPLE: &'static str;

    fn of_text(text: &str) -> Result<Self, String>;

    fn of_object<'de, D: Deserializer<'de>>(object: D) -> Result<Self, D::Error>;
}

/// Reads either form.
pub(crate) fn deserialize<'de, C: TextOrObject, D: Deserializer<'de>>(
    deserializer: D,
) -> Result<C, D::Error> {
    deserializer.deserialize_any(Forms(PhantomData))
}

struct Forms<C>(PhantomData<C>);

impl<'de, C: TextOrObject> Visitor<'de> for Forms<C> {
    type Value = C;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a command such as `{}`", C::EXAMPLE)
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<C, E> {
        C::of_text(text).map_err(E::custom)
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<C, A::Error> {
        C::of_object(MapAccessDeserializer::new(object))
    }
}

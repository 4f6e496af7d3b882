//! Values with a syntax of their own in scenario files.

use std::fmt;

use serde::de::{SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, de};

/// The invariants that must hold: `"all"` or a list of names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Holds {
    /// All that are not in `violates` or `may-violate`.
    #[default]
    All,
    /// These, which must also be exercised.
    Named(Vec<String>),
}

impl<'de> Deserialize<'de> for Holds {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct AllOrNamed;
        impl<'de> Visitor<'de> for AllOrNamed {
            type Value = Holds;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("`\"all\"` or a list of invariants")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Holds, E> {
                match text {
                    "all" => Ok(Holds::All),
                    _ => Err(E::invalid_value(de::Unexpected::Str(text), &self)),
                }
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Holds, A::Error> {
                let mut names = Vec::new();
                while let Some(name) = list.next_element()? {
                    names.push(name);
                }
                Ok(Holds::Named(names))
            }
        }
        deserializer.deserialize_any(AllOrNamed)
    }
}

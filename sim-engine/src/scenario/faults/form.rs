//! The form of faults in scenario files: an object with the nodes or links and the options.

use std::borrow::Cow;
use std::fmt;
use std::marker::PhantomData;

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::{IntoDeserializer, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de};

/// One or several selectors: `"leader"` or `["n1", "n2"]`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Selectors<S = String>(pub Vec<S>);

impl<'de, S: Deserialize<'de>> Deserialize<'de> for Selectors<S> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct OneOrMore<S>(PhantomData<S>);
        impl<'de, S: Deserialize<'de>> Visitor<'de> for OneOrMore<S> {
            type Value = Selectors<S>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("a selector such as `leader` or `n1`, or a list of them")
            }

            fn visit_str<E: de::Error>(self, text: &str) -> Result<Selectors<S>, E> {
                S::deserialize(text.into_deserializer()).map(|one| Selectors(vec![one]))
            }

            fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Selectors<S>, A::Error> {
                let mut all = Vec::new();
                while let Some(one) = list.next_element()? {
                    all.push(one);
                }
                Ok(Selectors(all))
            }
        }
        deserializer.deserialize_any(OneOrMore(PhantomData))
    }
}

impl<S> JsonSchema for Selectors<S> {
    fn schema_name() -> Cow<'static, str> {
        "Selectors".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({
            "description": "One selector or several: `leader`, `a follower`, \
                            `a minority with the leader`, `[\"n1\", \"n2\"]`.",
            "type": ["string", "array"],
            "items": { "type": "string" }
        })
    }
}

/// For fields with the nodes of a fault.
pub(super) mod selectors {
    use super::{Deserialize, Deserializer, Selectors, Serialize, Serializer};

    pub(crate) fn serialize<S: Serialize, Z: Serializer>(
        nodes: &[S],
        serializer: Z,
    ) -> Result<Z::Ok, Z::Error> {
        match nodes {
            [one] => one.serialize(serializer),
            several => several.serialize(serializer),
        }
    }

    pub(crate) fn deserialize<'de, S: Deserialize<'de>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Vec<S>, D::Error> {
        Selectors::deserialize(deserializer).map(|selectors| selectors.0)
    }
}

/// For fields with senders or receivers.
pub(super) mod end {
    use super::{Deserialize, Deserializer, Selectors, Serialize, Serializer, selectors};

    #[expect(clippy::ref_option, reason = "serde passes a reference")]
    pub(crate) fn serialize<S: Serialize, Z: Serializer>(
        nodes: &Option<Vec<S>>,
        serializer: Z,
    ) -> Result<Z::Ok, Z::Error> {
        selectors::serialize(nodes.as_deref().unwrap_or_default(), serializer)
    }

    pub(crate) fn deserialize<'de, S: Deserialize<'de>, D: Deserializer<'de>>(
        deserializer: D,
    ) -> Result<Option<Vec<S>>, D::Error> {
        Ok(Option::deserialize(deserializer)?.map(|Selectors(nodes)| nodes))
    }
}

/// Declares a fault of links: a struct with senders, receivers and these options.
macro_rules! link_fault {
    (
        $(#[$about:meta])*
        $fault:ident { $( $(#[$meta:meta])* $option:ident: $type:ty, )* }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
        #[derive(schemars::JsonSchema)]
        #[serde(deny_unknown_fields)]
        #[serde(bound(
            serialize = "S: serde::Serialize",
            deserialize = "S: serde::Deserialize<'de>"
        ))]
        #[schemars(inline)]
        pub struct $fault<S> {
            /// The senders; all nodes if absent.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[serde(with = "crate::scenario::faults::form::end")]
            #[schemars(!default, with = "Option<crate::scenario::faults::Selectors>")]
            pub from: Option<Vec<S>>,
            /// The receivers; all nodes if absent.
            #[serde(default, skip_serializing_if = "Option::is_none")]
            #[serde(with = "crate::scenario::faults::form::end")]
            #[schemars(!default, with = "Option<crate::scenario::faults::Selectors>")]
            pub to: Option<Vec<S>>,
            $( $(#[$meta])* pub $option: $type, )*
        }

        impl<S> $fault<S> {
            pub(super) fn resolve<T, E>(
                &self,
                find: &mut impl FnMut(&'static str, &[S]) -> Result<Vec<T>, E>,
            ) -> Result<$fault<T>, E> {
                let from = self.from.as_deref().map(|nodes| find("from", nodes)).transpose()?;
                let to = self.to.as_deref().map(|nodes| find("to", nodes)).transpose()?;
                Ok($fault { from, to, $( $option: self.$option, )* })
            }

            /// ` from n1 to n2, n3`.
            pub(super) fn ends(&self) -> String
            where
                S: std::fmt::Display,
            {
                let end = |word: &str, nodes: &Option<Vec<S>>| {
                    let nodes = nodes.as_deref().map($crate::scenario::faults::form::list);
                    nodes.map(|nodes| format!(" {word} {nodes}")).unwrap_or_default()
                };
                end("from", &self.from) + &end("to", &self.to)
            }
        }

        impl $fault<crate::id::NodeId> {
            /// The links of the fault.
            pub(crate) fn scope(&self) -> crate::network::Scope {
                crate::network::Scope::new(self.from.as_deref(), self.to.as_deref())
            }
        }
    };
}
pub(super) use link_fault;

/// Declares a struct with nodes and these options.
macro_rules! node_options {
    (
        $(#[$about:meta])*
        $fault:ident { $( $(#[$meta:meta])* $option:ident: $type:ty, )* }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash, serde::Serialize, serde::Deserialize)]
        #[derive(schemars::JsonSchema)]
        #[serde(deny_unknown_fields)]
        #[serde(bound(
            serialize = "S: serde::Serialize",
            deserialize = "S: serde::Deserialize<'de>"
        ))]
        #[schemars(inline, transform = crate::scenario::faults::form::accept_nodes)]
        pub struct $fault<S> {
            /// The nodes.
            #[serde(rename = "node", alias = "nodes")]
            #[serde(with = "crate::scenario::faults::form::selectors")]
            #[schemars(with = "crate::scenario::faults::Selectors")]
            pub nodes: Vec<S>,
            $( $(#[$meta])* pub $option: $type, )*
        }
    };
}
pub(super) use node_options;

/// Declares a fault of nodes: a struct with the nodes and these options.
macro_rules! node_fault {
    (
        $(#[$about:meta])*
        $fault:ident { $( $(#[$meta:meta])* $option:ident: $type:ty, )* }
    ) => {
        $crate::scenario::faults::form::node_options! {
            $(#[$about])*
            $fault { $( $(#[$meta])* $option: $type, )* }
        }

        impl<S> $fault<S> {
            pub(super) fn resolve<T, E>(
                &self,
                find: &mut impl FnMut(&'static str, &[S]) -> Result<Vec<T>, E>,
            ) -> Result<$fault<T>, E> {
                let nodes = find("node", &self.nodes)?;
                Ok($fault { nodes, $( $option: self.$option.clone(), )* })
            }
        }
    };
}
pub(super) use node_fault;

/// Declares the faults of a part of nodes: an enum of them, and a struct with the nodes and one of
/// them. In files each one has a word of its own.
macro_rules! part_faults {
    (
        $(#[$about:meta])*
        $fault:ident { $field:ident } in $part:ident
        $(#[$conditions:meta])*
        $condition:ident { $(
            #[doc = $first:literal] $( #[doc = $rest:literal] )*
            $word:literal $kind:ident $({ $(
                #[doc = $option_about:literal] $option:ident: $type:ty $( = $default:literal )?,
            )* })?,
        )* }
    ) => {
        $(#[$about])*
        #[derive(Clone, Debug, PartialEq, Eq, Hash)]
        pub struct $fault<S> {
            /// The nodes.
            pub nodes: Vec<S>,
            /// The fault, or its end.
            pub $field: $condition,
        }

        $(#[$conditions])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
        pub enum $condition { $(
            #[doc = $first] $( #[doc = $rest] )*
            $kind $({ $( #[doc = $option_about] $option: $type, )* })?,
        )* }

        /// The objects after the words.
        #[expect(unreachable_pub, reason = "other faults of nodes are public")]
        mod forms {
            use super::*;
            $( $crate::scenario::faults::form::node_options! {
                #[doc = $first]
                $kind { $($(
                    #[doc = $option_about] $( #[serde(default = $default)] )? $option: $type,
                )*)? }
            } )*
        }

        impl $condition {
            /// The kind in files and outcomes.
            pub const fn kind(self) -> &'static str {
                match self { $( Self::$kind { .. } => $word, )* }
            }

            /// The fault on these nodes.
            pub(super) fn on<S>(self, nodes: Vec<S>) -> super::Fault<S> {
                super::Fault::$part($fault { nodes, $field: self })
            }
        }

        impl<S> $fault<S> {
            /// The words in files, each with a description.
            pub(super) const WORDS: &[(&str, &str)] = &[$( ($word, $first), )*];

            pub(super) const fn kind(&self) -> &'static str {
                self.$field.kind()
            }

            pub(super) fn resolve<T, E>(
                &self,
                find: &mut impl FnMut(&'static str, &[S]) -> Result<Vec<T>, E>,
            ) -> Result<$fault<T>, E> {
                Ok($fault { nodes: find("node", &self.nodes)?, $field: self.$field })
            }

            /// Reads the object after one of the words.
            pub(super) fn read<'de, A: serde::de::VariantAccess<'de>>(
                word: &str,
                object: A,
            ) -> Result<Self, A::Error>
            where
                S: serde::Deserialize<'de>,
            {
                match word {
                    $( $word => {
                        let forms::$kind { nodes, $($( $option, )*)? } = object.newtype_variant()?;
                        Ok(Self { nodes, $field: $condition::$kind { $($( $option, )*)? } })
                    } )*
                    _ => Err(serde::de::Error::unknown_variant(word, &[$( $word, )*])),
                }
            }
        }

        impl<S: serde::Serialize> serde::Serialize for $fault<S> {
            fn serialize<Z: serde::Serializer>(&self, serializer: Z) -> Result<Z::Ok, Z::Error> {
                let nodes: Vec<&S> = self.nodes.iter().collect();
                match self.$field { $(
                    $condition::$kind { $($( $option, )*)? } => {
                        let object = forms::$kind { nodes, $($( $option, )*)? };
                        serializer.serialize_newtype_variant("Fault", 0, $word, &object)
                    }
                )* }
            }
        }

        impl<S: schemars::JsonSchema> schemars::JsonSchema for $fault<S> {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> std::borrow::Cow<'static, str> {
                stringify!($fault).into()
            }

            fn json_schema(generator: &mut schemars::SchemaGenerator) -> schemars::Schema {
                let words = [$( super::form::schema_of::<forms::$kind<S>>($word, generator), )*];
                schemars::json_schema!({ "oneOf": words })
            }
        }
    };
}
pub(super) use part_faults;

/// The schema of a word with its object.
pub(super) fn schema_of<T: JsonSchema>(word: &str, generator: &mut SchemaGenerator) -> Schema {
    json_schema!({
        "type": "object",
        "properties": { word: generator.subschema_for::<T>() },
        "required": [word],
        "additionalProperties": false
    })
}

/// Accepts `nodes` in place of `node`.
pub(super) fn accept_nodes(schema: &mut Schema) {
    let node = schema.pointer("/properties/node").cloned();
    let properties = schema.get_mut("properties").and_then(|properties| properties.as_object_mut());
    if let (Some(node), Some(properties)) = (node, properties) {
        properties.insert("nodes".to_owned(), node);
    }
    if let Some(required) = schema.get_mut("required").and_then(|names| names.as_array_mut()) {
        required.retain(|name| name != "node");
    }
    let either = json_schema!({ "oneOf": [{ "required": ["node"] }, { "required": ["nodes"] }] });
    schema.ensure_object().extend(either.as_object().cloned().unwrap_or_default());
}

/// `n1, n2`.
pub(super) fn list<S: fmt::Display>(nodes: &[S]) -> String {
    nodes.iter().map(S::to_string).collect::<Vec<_>>().join(", ")
}

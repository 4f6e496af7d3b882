//! What the program ships of each family. `table.rs` has one entry for each, and every list derives
//! from it: protocols, scenarios, templates and translations.
//!
//! This module is no part of the API.

use partitura::Entry;
use partitura::internal::run::{CatalogEntry, Engine, Start, build_with};
use protocols::compiled::Compiled;
use schemars::JsonSchema;
use sim_engine::{Durable, Node};

/// Scenarios on one subject: a folder of `catalog/`, with its Chinese texts in `lang/zh/`.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Family {
    pub(crate) name: &'static str,
    pub(crate) protocols: &'static [&'static str],
    /// The text of its translation file.
    pub(crate) chinese: &'static str,
}

/// The scenarios that `partitura new` writes for a protocol or a product.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Template {
    pub(crate) name: &'static str,
    pub(crate) script: &'static str,
    pub(crate) chaos: &'static str,
}

macro_rules! template {
    ($name:literal) => {
        $crate::family::Template {
            name: $name,
            script: include_str!(concat!("../../templates/", $name, ".json")),
            chaos: include_str!(concat!("../../templates/chaos/", $name, ".json")),
        }
    };
}

/// Products and designs whose behavior or default times differ from those of their protocol.
pub(crate) const PRODUCTS: &[Template] = &[
    template!("etcd"),
    template!("zookeeper"),
    template!("cassandra"),
    template!("waro"),
    template!("swim"),
    template!("redlock"),
    template!("zookeeper-lock"),
];

/// The main properties of a protocol, which random settings must leave judged in most seeds.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Judged {
    /// The name of its family.
    pub family: &'static str,
    /// The name of the protocol.
    pub protocol: &'static str,
    /// The arguments of `sweep` that select its scenario with random faults.
    pub scenario: &'static str,
    /// Its main safety invariant.
    pub safety: &'static str,
    /// Its main liveness property.
    pub liveness: &'static str,
}

/// Turns the table into lists. They are separate constants, so that the engine of the player
/// contains only those that it uses.
macro_rules! families {
    ($($family:literal {
        protocols: [$(
            $protocol:literal: $type:ty,
                judged($chaos:literal, $safety:literal, $liveness:literal);
        )*]
        scenarios: [$($scenario:literal,)*]
    })*) => {
        use super::{CatalogEntry, Entry, Family, Judged, entry};

        pub(crate) const FAMILIES: &[Family] = &[$(Family {
            name: $family,
            protocols: &[$($protocol),*],
            chinese: include_str!(concat!("../../lang/zh/", $family, ".json")),
        }),*];

        pub(crate) const PROTOCOLS: &[Entry] = &[$($(entry::<$type>(),)*)*];

        /// What `partitura new` writes for each protocol.
        pub(crate) const TEMPLATES: &[$crate::family::Template] =
            &[$($(template!($protocol),)*)*];

        /// The main properties of each protocol.
        pub const JUDGED: &[Judged] = &[$($(Judged {
            family: $family,
            protocol: $protocol,
            scenario: $chaos,
            safety: $safety,
            liveness: $liveness,
        },)*)*];

        pub(crate) const SCENARIOS: &[CatalogEntry] = &[$($(CatalogEntry {
            family: $family,
            name: $scenario,
            text: include_str!(concat!("../../catalog/", $family, "/", $scenario, ".json")),
        },)*)*];
    };
}

mod table;

pub use table::JUDGED;
pub(crate) use table::{FAMILIES, PROTOCOLS, SCENARIOS, TEMPLATES};

/// The entry of a shipped protocol.
const fn entry<P: Compiled + 'static>() -> Entry
where
    <P::Node as Node>::Config: JsonSchema,
    <P::Node as Node>::Role: JsonSchema,
    <P::Node as Node>::Admin: JsonSchema,
    <<P::Node as Node>::Durable as Durable>::Initial: JsonSchema,
{
    Entry {
        build: |draft| {
            // The player has no search, which would only enlarge its engine.
            let branch: Option<Start<P::Node>> =
                if cfg!(player_engine) { None } else { Some(Box::new(P::branch)) };
            build_with::<P>(draft, Engine { execute: Box::new(P::execute), branch }, |_, _| {})
        },
        ..Entry::described::<P>()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_names_each_protocol_as_its_type_does() {
        let named = FAMILIES.iter().flat_map(|family| family.protocols.iter().copied());
        let declared = PROTOCOLS.iter().map(|protocol| protocol.name);
        assert_eq!(named.collect::<Vec<_>>(), declared.collect::<Vec<_>>());
    }
}

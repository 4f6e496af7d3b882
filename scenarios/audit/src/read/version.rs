//! The product and its version, from logs and the output of status commands.

use std::collections::BTreeSet;

use super::files::Input;
use super::format::Format;
use super::line::{is_hex, lines};
use super::paths::{closeness, file_name};
use super::sections::Section;
use super::skipped::Reason;
use crate::deployment::{Kind, Version, WINDOWS_PORT};

/// The text before a version number, in lower case, and the product.
const MARKERS: &[(&str, &str)] = &[
    ("valkey version=", "Valkey"),
    ("valkey_version:", "Valkey"),
    ("redis version=", "Redis"),
    ("started, redis version ", "Redis"),
    ("redis_version:", "Redis"),
    ("zookeeper version: ", "ZooKeeper"),
    ("environment:zookeeper.version=", "ZooKeeper"),
    ("etcd version: ", "etcd"),
    ("\"etcd-version\":\"", "etcd"),
    ("\"etcdserver\":\"", "etcd"),
];

#[rustfmt::skip]
const VALKEY_DIRECTIVES: &[&str] = &[
    "primaryauth", "primaryuser", "dual-channel-replication-enabled",
    "extended-redis-compatibility",
];

/// The versions in the input, each with the path of its file.
pub(super) struct Versions<'a>(Vec<(&'a str, Version)>);

impl<'a> Versions<'a> {
    pub(super) fn of(inputs: &'a [Input], of_images: &'a [(String, Version)]) -> Self {
        let mut versions: Vec<(&'a str, Version)> =
            of_images.iter().map(|(path, version)| (path.as_str(), version.clone())).collect();
        for input in inputs.iter().filter(|input| input.skipped != Some(Reason::Script)) {
            let content = lines(&input.path, &input.text).filter(|line| line.has_content());
            versions.extend(content.filter_map(|line| Some((line.path, of_line(line.text)?))));
        }
        Self(versions)
    }

    pub(super) fn paths(&self) -> Vec<&'a str> {
        self.0.iter().map(|(path, _)| *path).collect()
    }

    /// The version in the file nearest to `path`. In a log, the last start counts.
    pub(super) fn nearest(&self, kind: Kind, path: &str) -> Option<Version> {
        let products = kind.model().products();
        // Valkey also reports a `redis_version`.
        let (_, nearest) =
            self.0.iter().filter(|(_, version)| products.contains(&version.product)).max_by_key(
                |(file, version)| (closeness(file, path), version.product == "Valkey"),
            )?;
        self.0
            .iter()
            .filter(|(_, version)| version.product == nearest.product)
            .max_by_key(|(file, version)| (!version.number.is_empty(), closeness(file, path)))
            .map(|(_, version)| version.clone())
    }
}

/// The port to Windows, if each server has or includes one of the files that the port ships.
pub(super) fn of_windows_port(sections: &[Section<'_>], inputs: &[Input]) -> Option<Version> {
    let is_shipped = |input: &&Input| {
        file_name(&input.path).to_ascii_lowercase().starts_with("redis.windows")
            || input.text.contains("# NOT SUPPORTED ON WINDOWS")
    };
    let shipped: BTreeSet<&str> =
        inputs.iter().filter(is_shipped).map(|input| input.path.as_str()).collect();
    let is_server = |section: &&Section<'_>| {
        section.format == Format::Conf
            && section.lines.iter().all(|line| line.first_word() != "sentinel")
    };
    let has_shipped =
        |server: &&Section<'_>| server.lines.iter().any(|line| shipped.contains(line.path));
    let servers: Vec<&Section<'_>> = sections.iter().filter(is_server).collect();
    let is_port = !servers.is_empty() && servers.iter().all(has_shipped);
    is_port.then(|| Version { product: WINDOWS_PORT, number: vec![5, 0] })
}

pub(super) fn of_line(text: &str) -> Option<Version> {
    let text = text.to_ascii_lowercase();
    let marked = MARKERS.iter().find_map(|&(marker, product)| {
        Some(Version { product, number: number(text.split_once(marker)?.1)? })
    });
    if marked.is_some() {
        return marked;
    }
    if let Some(number) = of_endpoint_status(&text) {
        return Some(Version { product: "etcd", number });
    }
    let directive = if text.starts_with(char::is_numeric) { text.split('"').nth(1) } else { None };
    let directive = directive.or_else(|| text.split_whitespace().next())?;
    VALKEY_DIRECTIVES
        .contains(&directive)
        .then(|| Version { product: "Valkey", number: Vec::new() })
}

fn of_endpoint_status(text: &str) -> Option<Vec<u32>> {
    if text.starts_with("[{\"endpoint\"") {
        return number(text.split_once("\"version\":\"")?.1);
    }
    let mut cells = text.trim_start_matches('|').split(['|', ',']).map(str::trim);
    let endpoint = cells.next()?;
    let id = cells.next()?;
    if endpoint.contains(':') && is_hex(id) { number(cells.next()?) } else { None }
}

fn number(text: &str) -> Option<Vec<u32>> {
    let dotted = text.split(|letter: char| letter != '.' && !letter.is_ascii_digit()).next()?;
    let parts: Vec<u32> = dotted.split('.').map_while(|part| part.parse().ok()).collect();
    (parts.len() == 3).then_some(parts)
}

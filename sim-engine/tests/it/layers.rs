//! The layers of the crates: a file imports only what stands above its own folder.

use super::tidy::{File, assert_none, code, files, protocol_names};

/// The files and folders of each crate, from the ground up. A file may import from its own line and
/// from those above; a `mod.rs` also from its own folder. The longest name that fits counts.
const LAYERS: [(&str, &str); 5] = [
    (
        "sim-engine/history-checkers/src",
        "hash history machines search finding linearizability sequential versions session \
         exclusion commit convergence check anomaly kafka transactions",
    ),
    (
        "sim-engine/src",
        "id time digest fixed_point rng rate conditions protocol/node protocol/invariants \
         protocol protocol/embedding trace vec_map network scenario engine testing",
    ),
    (
        "reports/src",
        "sort first_difference program lang times figure_options findings svg preset report sample \
         words proof story timeline proof/outage measure \
         comparison charts layouts sweep history figure/distances figure/choose figure/layout \
         figure/marks figure/tables figure/concepts figure/draw figure why player formats",
    ),
    (
        "scenarios/harness/src",
        "document workers file check/nodes check/short/deployment run/protocol run/registry check fake run \
         check/further output sweep failure explore test cluster internal tests step_tests api_tests",
    ),
    (
        "scenarios/src",
        "family catalog program_line workloads external registry lang what_if compare \
         client_history conform cli main",
    ),
];

/// The files that protocols share, and the protocols that others import.
const SHARED: &str = "kit invariant_table compiled command_text values_row term embedded raft zab \
                      gossip hosted znodes slow_election registry redis primary_backup";

/// The layers of `protocols`. A folder that no other one imports needs no entry: it comes last.
fn layers_of_protocols() -> String {
    let mut others = protocol_names();
    others.retain(|name| SHARED.split_whitespace().all(|shared| shared != name));
    others.sort();
    format!("{SHARED} {}", others.join(" "))
}

/// The place of `path` in a list: that of the longest name which it begins with.
fn place(layers: &str, path: &str) -> Option<usize> {
    let fits = |name: &str| path.strip_prefix(name).is_some_and(|rest| !rest.starts_with(is_name));
    let found = layers.split_whitespace().enumerate().filter(|(_, name)| fits(name));
    found.max_by_key(|(_, name)| name.len()).map(|(place, _)| place)
}

fn is_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// The paths after `crate::` in a file, with `/` as separator: `protocol/node/Event`.
fn imports(file: &File) -> Vec<String> {
    let lines: Vec<&str> = code(file).map(|(_, line)| line).collect();
    let text = lines.join(" ");
    let mut found = Vec::new();
    for (at, _) in text.match_indices("crate::").filter(|(at, _)| !text[..*at].ends_with("in ")) {
        let path = &text[at + "crate::".len()..];
        let end = path.find(|c| !(is_name(c) || c == ':')).unwrap_or(path.len());
        let (prefix, rest) = path.split_at(end);
        let prefix = prefix.replace("::", "/");
        match rest.strip_prefix('{').and_then(|rest| rest.split_once('}')) {
            Some((names, _)) => {
                found.extend(names.split(',').map(|name| format!("{prefix}{}", name.trim())));
            }
            None => found.push(prefix),
        }
    }
    found
}

/// The imports of a file that point up, or name no owner.
fn breaches(crate_path: &str, layers: &str, file: &File) -> Vec<String> {
    let Some(path) = file.path.strip_prefix(&format!("{crate_path}/")) else { return vec![] };
    let (own, folder) = match path.strip_suffix("/mod.rs") {
        Some(folder) => (folder, Some(format!("{folder}/"))),
        None => (path.trim_end_matches(".rs"), None),
    };
    if own == "lib" {
        return vec![];
    }
    let Some(from) = place(layers, own) else {
        return vec![format!("{} is in no layer", file.path)];
    };
    let is_breach = |import: &String| {
        let is_inside = folder.as_ref().is_some_and(|folder| import.starts_with(folder.as_str()));
        !is_inside && place(layers, import).is_none_or(|to| to > from)
    };
    let name = |import: String| format!("{} imports {import}", file.path);
    imports(file).into_iter().filter(is_breach).map(name).collect()
}

#[test]
fn imports_point_down() {
    let files = files(".rs");
    let protocols = layers_of_protocols();
    let crates = LAYERS.into_iter().chain([("protocols/src", protocols.as_str())]);
    let found = crates
        .flat_map(|(path, layers)| files.iter().flat_map(move |file| breaches(path, layers, file)));
    assert_none(&found.collect::<Vec<_>>(), "import only what stands above the own folder");
}

#[test]
fn breaches_are_found() {
    let file = |path: &str, text: &str| File { path: path.into(), text: text.into() };
    let found = |path: &str, text: &str| breaches("x/src", "a b/c b", &file(path, text));
    assert_eq!(found("x/src/a.rs", "use crate::b::{\n    D, E\n};").len(), 2);
    assert_eq!(
        found("x/src/b/d.rs", "use crate::b::c::F;\nuse crate::a::G;"),
        Vec::<String>::new()
    );
    assert_eq!(found("x/src/b/c.rs", "fn f() { crate::b::g() }"), ["x/src/b/c.rs imports b/g"]);
    assert_eq!(found("x/src/b/mod.rs", "use crate::b::h::I;"), Vec::<String>::new());
    assert_eq!(found("x/src/a.rs", "use crate::A;"), ["x/src/a.rs imports A"]);
    assert_eq!(found("x/src/e.rs", ""), ["x/src/e.rs is in no layer"]);
}

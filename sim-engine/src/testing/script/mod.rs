//! Scripts: tests of a protocol as text, with directives and their recorded output.
//!
//! ```text
//! # What the script shows.
//!
//! nodes 3 quiet
//! ----
//! ok
//!
//! fire 1 election
//! ----
//! 1 -> 2  RequestVote term=1 last=0/0
//! 1 -> 3  RequestVote term=1 last=0/0
//! ```
//!
//! A script is deterministic without a seed. Messages are held until a directive delivers them,
//! time advances only with `pass`, and timers expire only with `fire` or `pass`. The directives are
//! documented in `directives.rs`.

mod directives;
mod format;
mod parse;

use crate::protocol::Protocol;
use crate::protocol::node::{Node, NodeList, Payload};
use directives::Script;
use parse::Part;

/// A protocol that can be tested with scripts.
pub trait Scripted: Protocol {
    /// Creates the settings and nodes for the arguments of `nodes`: `["3"]`. Scripts refer to nodes
    /// by name, so names should be short: `1`, `2`, and `c` for a client.
    fn node_list(words: &[&str]) -> Result<ScriptedNodes<Self::Node>, String>;

    /// Returns a message in one line: its kind and all relevant fields.
    fn message(message: &<Self::Node as Node>::Message) -> String {
        let kind = message.kind();
        let label = message.to_string();
        match label.strip_prefix(kind) {
            Some(rest) => format!("{kind}{rest}"),
            None => format!("{kind} {label}"),
        }
    }

    /// Returns the state of a node in one line, without its name.
    fn summary(node: &Self::Node, _durable: &<Self::Node as Node>::Durable) -> String {
        format::summary::<Self>(node)
    }
}

/// The settings and the nodes of a script.
pub type ScriptedNodes<N> = (<N as Node>::Config, NodeList<<N as Node>::Role>);

/// Executes a script and returns it with its current output.
///
/// A test compares the result with the script, or replaces the script to accept changes.
///
/// # Errors
///
/// Returns an error if `text` is not a valid script. Errors of directives are part of the output.
pub fn play<P: Scripted>(text: &str) -> Result<String, String> {
    let parts = parse::parse(text)?;
    let mut script = Script::<P>::new();
    let mut output = String::new();
    for part in parts {
        match part {
            Part::Verbatim(line) => {
                output.push_str(line);
                output.push('\n');
            }
            Part::Exchange(directives) => {
                for directive in &directives {
                    output.push_str(directive);
                    output.push('\n');
                }
                output.push_str("----\n");
                for directive in directives {
                    output.push_str(&script.execute(directive));
                }
            }
        }
    }
    Ok(output)
}

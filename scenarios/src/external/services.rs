//! Maelstrom's services. Their state survives crashes.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sim_engine::{Instant, StepContext};

use super::message::{Message, error};
use super::node::Proxy;

/// The names of the services.
pub(crate) const SERVICES: [&str; 4] = ["lin-kv", "seq-kv", "lww-kv", "lin-tso"];

/// The state of all services.
#[derive(Debug, Default)]
pub(super) struct Services {
    stores: BTreeMap<String, Store>,
    timestamp: u64,
    /// The time, which no fault of a clock affects.
    pub(super) now: Instant,
}

/// A key-value store with its past states. State `n` is the result of the first `n` writes.
#[derive(Debug, Default)]
struct Store {
    /// For each key, its values with the first state that has them.
    versions: BTreeMap<String, Vec<(usize, Value)>>,
    written: Vec<Instant>,
    /// The latest state that each client has observed.
    observed: BTreeMap<String, usize>,
}

impl Services {
    /// Executes a request to a service and returns the reply.
    pub(super) fn execute(
        &mut self,
        cx: &mut StepContext<'_, Proxy>,
        request: &Message,
    ) -> Message {
        request.reply(match (request.dest == "lin-tso", request.type_name()) {
            (true, "ts") => {
                self.timestamp += 1;
                json!({ "type": "ts_ok", "ts": self.timestamp - 1 })
            }
            (false, "read" | "write" | "cas") => {
                self.stores.entry(request.dest.clone()).or_default().execute(cx, request, self.now)
            }
            _ => error(10, "the service does not support this type"),
        })
    }
}

impl Store {
    fn execute(
        &mut self,
        cx: &mut StepContext<'_, Proxy>,
        request: &Message,
        now: Instant,
    ) -> Value {
        let latest = self.written.len();
        let expired = self.written.partition_point(|at| *at + cx.config().staleness <= now);
        let observed = self.observed.entry(request.src.clone()).or_default();
        let oldest = match (request.dest.as_str(), request.type_name()) {
            ("seq-kv", "read") => expired.max(*observed),
            ("lww-kv", _) => expired,
            _ => latest,
        };
        // Half of the requests see the latest state.
        let age = cx.choose(2) * cx.choose(u64::try_from(latest - oldest).unwrap_or(0) + 1);
        *observed = latest - usize::try_from(age).unwrap_or(0);
        let versions = self.versions.entry(request.exact("key").unwrap_or_default()).or_default();
        let current = versions.iter().rfind(|(state, _)| state <= observed).map(|(_, value)| value);
        let body = &request.body;
        let value = match (request.type_name(), current) {
            ("read", Some(value)) => return json!({ "type": "read_ok", "value": value }),
            ("write", _) => &body["value"],
            ("cas", Some(value)) if *value == body["from"] => &body["to"],
            ("cas", None) if body["create_if_not_exists"] == true => &body["to"],
            (_, Some(value)) => {
                return error(22, &format!("current value {value} is not {}", body["from"]));
            }
            (_, None) => return error(20, "key does not exist"),
        };
        versions
            .drain(..versions.partition_point(|(state, _)| *state <= expired).saturating_sub(1));
        versions.push((latest + 1, value.clone()));
        self.written.push(now);
        *observed = latest + 1;
        json!({ "type": format!("{}_ok", request.type_name()) })
    }
}

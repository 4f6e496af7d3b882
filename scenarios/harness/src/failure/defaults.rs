//! Defaults that differ between releases. A failure file states these fields, so one that lacks
//! them is from 0.1.5 or earlier, and gets the values of that time.

use serde::Deserialize;
use serde_json::{Value, json};

use super::simplify;
use crate::file::ChaosFile;

/// Completes the run of a file that is read.
pub(super) fn state_earlier(run: &mut Value) {
    keep_pace(run);
    state_proxy(run, true);
}

/// Completes the run of a file that is written. Its pace is stated when it is found.
pub(super) fn state_current(run: &mut Value) {
    state_proxy(run, false);
}

fn keep_pace(run: &mut Value) -> Option<()> {
    let duration = simplify::length(&run["duration"])?;
    let chaos = run.get_mut("chaos").filter(|chaos| chaos.is_object())?;
    ChaosFile::deserialize(&*chaos).ok()?.times(duration).state_pace(chaos);
    Some(())
}

fn state_proxy(run: &mut Value, is_proxied: bool) -> Option<()> {
    // A heal of one direction can leave half of any cut.
    let mut steps = run["steps"].as_array().into_iter().flatten();
    let may_cut = run["chaos"].is_object() || steps.any(|step| step["do"]["cut"].is_object());
    if may_cut {
        let network = run.as_object_mut()?.entry("network").or_insert_with(|| json!({}));
        network.as_object_mut()?.entry("proxied").or_insert(Value::Bool(is_proxied));
    }
    Some(())
}

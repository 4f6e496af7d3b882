//! The formats of files: which are read, and which is written.

use serde_json::Value;

use crate::document::{Problem, value_of};

/// The format of scenario files that is read and written.
pub const FORMAT: u64 = 2;

/// The format of failure files that is read and written.
pub(crate) const FAILURE_FORMAT: &str = "partitura-failure/2";

/// The beginning of the format in all versions.
const FAMILY: &str = "partitura-failure/";

/// True for the text of a failure file of any version.
pub fn is_failure_file(text: &str) -> bool {
    value_of(text).is_some_and(|value| is_failure(&value))
}

pub(crate) fn is_failure(value: &Value) -> bool {
    value["format"].as_str().is_some_and(|format| format.starts_with(FAMILY))
}

pub(super) fn check_newer(origin: &str, format: &Value) -> Result<(), Problem> {
    if format.as_str().is_some_and(|format| format.parse::<u64>().is_ok()) {
        let what = format!("`format` must be a number; found the text {format}");
        return Err(problem(origin, what).hint("remove the quotes".to_owned()));
    }
    if format.is_f64() || format.as_str().is_some_and(|name| !name.starts_with("partitura-")) {
        let what = format!("`format` must be a whole number; found {format}");
        return Err(problem(origin, what).hint(format!("this version reads format {FORMAT}")));
    }
    if format.as_u64().is_some_and(|format| format > FORMAT) {
        let what = format!("this file has format {format}, written for a newer version");
        return Err(problem(origin, what).hint(format!("this version reads format {FORMAT}")));
    }
    Ok(())
}

/// Fails if a failure file was written by a newer version.
pub(crate) fn check_newer_failure(origin: &str, value: &Value) -> Result<(), Problem> {
    let format = value["format"].as_str().unwrap_or_default();
    if [FAILURE_FORMAT, "partitura-failure/1"].contains(&format) {
        return Ok(());
    }
    let what = format!("this file has format `{format}`, written for a newer version");
    Err(problem(origin, what).hint(format!("this version reads `{FAILURE_FORMAT}`")))
}

pub(super) fn problem(origin: &str, what: String) -> Problem {
    Problem { origin: Some(origin.to_owned()), ..Problem::new(what) }
}

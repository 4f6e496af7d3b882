//! The end of link faults.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize, Serializer};

use super::{Clear, Fault};

/// Ends link faults.
#[derive(Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[schemars(inline)]
pub(super) struct Form {
    /// The kind of link fault to end; all kinds if absent.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    of: Option<Clear>,
}

impl Form {
    pub(super) fn fault<S>(self) -> Fault<S> {
        Fault::Clear(self.of.unwrap_or(Clear::Everything))
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "serde calls it so")]
pub(super) fn serialize<Z: Serializer>(clear: &Clear, serializer: Z) -> Result<Z::Ok, Z::Error> {
    Form { of: Some(*clear).filter(|clear| *clear != Clear::Everything) }.serialize(serializer)
}

impl Clear {
    pub(super) fn sentence(self) -> String {
        self.word().map_or_else(|| "clear".to_owned(), |word| format!("clear of {word}"))
    }
}

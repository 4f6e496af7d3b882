//! Client operations that only one protocol defines.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// An operation in the words of its protocol, such as `broadcast 7`: 1 to 46 bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(try_from = "String", into = "String")]
pub struct CustomOperation {
    // With this length an `Operation` is no larger than a transfer needs.
    bytes: [u8; 46],
    len: u8,
}

impl CustomOperation {
    /// Returns the operation as text.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.bytes[..usize::from(self.len)]).unwrap_or_default()
    }

    /// Returns the first word and the rest.
    pub fn split(&self) -> (&str, &str) {
        self.as_str().split_once(' ').unwrap_or((self.as_str(), ""))
    }
}

impl TryFrom<String> for CustomOperation {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let mut bytes = [0; 46];
        let Ok(len @ 1..=46) = u8::try_from(text.len()) else {
            return Err(format!("`{text}` has {} bytes; 1 to 46 are allowed", text.len()));
        };
        bytes[..text.len()].copy_from_slice(text.as_bytes());
        Ok(Self { bytes, len })
    }
}

impl From<CustomOperation> for String {
    fn from(operation: CustomOperation) -> Self {
        operation.as_str().to_owned()
    }
}

impl fmt::Debug for CustomOperation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(self.as_str(), f)
    }
}

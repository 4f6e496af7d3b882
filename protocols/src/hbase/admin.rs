//! The command of an administrator.

use std::fmt;

use schemars::JsonSchema;
use serde::Deserialize;

use super::state::Region;

/// `move REGION [SERVER]`, to the active master: `move R1 rs2`, `move meta`. Without a server, the
/// region goes to the other one with the fewest regions.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Deserialize, JsonSchema)]
#[serde(try_from = "String")]
#[schemars(with = "String", rename = "HbaseCommand")]
#[non_exhaustive]
pub struct Admin {
    pub(super) region: Region,
    pub(super) destination: Option<String>,
}

impl sim_engine::Admin for Admin {
    fn rename_nodes(&mut self, rename: &mut dyn FnMut(&mut String)) {
        self.destination.iter_mut().for_each(rename);
    }
}

impl TryFrom<String> for Admin {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let words: Vec<&str> = text.split_whitespace().collect();
        let (["move", name] | ["move", name, _]) = words[..] else {
            return Err(format!("unknown command `{text}`; expected `move REGION [SERVER]`"));
        };
        let mut regions = (0..u8::MAX).map(Region);
        let Some(region) = regions.find(|region| region.to_string().eq_ignore_ascii_case(name))
        else {
            return Err(format!("expected a region such as `R1` or `meta`; found `{name}`"));
        };
        Ok(Self { region, destination: words.get(2).map(|name| (*name).to_owned()) })
    }
}

impl fmt::Display for Admin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "move {}", self.region)?;
        self.destination.iter().try_for_each(|server| write!(f, " {server}"))
    }
}

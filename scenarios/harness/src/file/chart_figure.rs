//! Charts as the figure of a statistical lesson.

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;

/// The name of the chart of the time from the failure of a leader until its successor.
pub const FAILOVER_TIME: &str = "failover-time";
/// The name of the chart of the failovers that were not necessary.
pub const FALSE_FAILOVERS: &str = "false-failovers";

pub(crate) const CHARTS_MAX: usize = 3;
pub(crate) const RUNS_MAX: u64 = 200;
pub(crate) const VALUES_MAX: usize = 12;

/// Charts that are drawn in place of a timeline, with one row for each system and varied value.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct ChartFigure {
    /// Names from `charts`, or `failover-time` and `false-failovers`.
    #[schemars(length(min = 1, max = CHARTS_MAX))]
    pub of: Vec<String>,
    /// Bars are the means of this many runs, with consecutive seeds; 1 if absent.
    #[schemars(range(min = 1, max = RUNS_MAX))]
    pub runs: Option<u64>,
    /// A field of the scenario whose values are compared, with one row for each.
    pub vary: Option<Varied>,
}

/// A field of the scenario with the values that are compared.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
#[schemars(rename = "ChartVariedField")]
pub struct Varied {
    /// The path of the field, as in `--set`: `config.lease_term`.
    pub path: String,
    /// The values to compare.
    #[schemars(length(min = 1, max = VALUES_MAX))]
    pub values: Vec<Value>,
}

impl Varied {
    /// `PATH=VALUE` for each value.
    pub fn changes(&self) -> impl Iterator<Item = String> {
        self.values.iter().map(|value| {
            let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            format!("{}={text}", self.path)
        })
    }
}

impl super::ScenarioFile {
    /// True if it says what the figure of its lesson shows.
    pub fn has_figure(&self) -> bool {
        self.figure
            .as_ref()
            .is_some_and(|it| !it.shows.is_empty() || it.chart.is_some() || it.comparison)
    }

    /// True if the comparison of its systems is its figure.
    pub fn has_comparison_figure(&self) -> bool {
        self.figure.as_ref().is_some_and(|figure| figure.comparison)
    }

    /// The charts, if they are the figure.
    pub fn chart_figure(&self) -> Option<&ChartFigure> {
        self.figure.as_ref()?.chart.as_ref()
    }
}

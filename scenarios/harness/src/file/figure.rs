//! What a scenario file says about its figure.

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::Deserialize;
use serde_json::Value;
use sim_engine::Duration;

use super::chart_figure::ChartFigure;

/// What the figure shows. Each field replaces only its part of the default figure, and changes no
/// run. A variant does not inherit them.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct FigureFile {
    /// The captions to keep, as `--edit-figure` writes them. Default: up to nine are chosen.
    #[serde(default)]
    #[schemars(length(max = CAPTIONS_MAX))]
    pub(crate) captions: Vec<CaptionFile>,
    /// How time is drawn. Default: to scale if a script would need more than five breaks in its
    /// axis.
    pub(crate) view: Option<ViewFile>,
    /// The time that is drawn. Default: that of the captions.
    pub(crate) window: Option<WindowFile>,
    /// The decisive events of a lesson, in the order of time, down to single messages. An entry
    /// that a run lacks is left out.
    #[serde(default)]
    #[schemars(length(max = SHOWN_MAX))]
    pub(crate) shows: Vec<ShownFile>,
    /// The sentence with which the terminal ends the lesson. `{2.node}` is a placeholder of entry 2
    /// of `shows`, counted from 0. If absent: the last caption that is not about a fault.
    pub(crate) result: Option<String>,
    /// What the player asks a student before it shows a decisive event.
    #[serde(default)]
    pub(crate) questions: Vec<QuestionFile>,
    /// For a statistical lesson. `shows` is then optional, and serves the terminal and the player.
    pub(crate) chart: Option<ChartFigure>,
    /// The figure of each system is the comparison of all, unless `--system` selects one.
    /// `shows` is then optional.
    #[serde(default)]
    pub(crate) comparison: bool,
    /// The figure shows the waits of an outage to scale, in any run that has one. It excludes
    /// `shows`, `chart` and `comparison`.
    pub(crate) outage: Option<OutageFile>,
    /// What is not drawn unless it is decisive: `insets`, `lens`, `tables`, `summaries`, `timers`,
    /// `waits`, `members`, `causes`, `compression`, `baseline`, `no-ops`, `sides`, `remarks`,
    /// `basics`, `words`, `messages`, or kinds of messages.
    #[serde(default)]
    pub(crate) omits: Vec<String>,
    /// The nodes that have a lane, from top to bottom, besides those of captions and decisive
    /// events; all if absent.
    #[serde(default)]
    pub(crate) lanes: Vec<String>,
    /// The named values in tables. If absent: all, or none beside logs.
    #[serde(default)]
    pub(crate) columns: Vec<String>,
    /// The named values that lanes show as tags, wherever they change: `broker epoch`.
    #[serde(default)]
    pub(crate) tags: Vec<String>,
}

/// The most entries in `captions`.
pub(crate) const CAPTIONS_MAX: usize = 20;

/// A numbered sentence of the figure.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct CaptionFile {
    /// Of several such events, the nearest to this time is meant.
    #[serde(default)]
    pub(crate) at: Duration,
    /// The name of a fact, or `fault`, `fault-end`, `crash`, `restart`, `caught-up`, `reply`,
    /// `command`, `step`, `shown`, `violation` or `end`.
    pub(crate) event: String,
    /// The node of the event. In a changed run, another one can take its place.
    pub(crate) node: Option<String>,
    /// Replaces the sentence, unless it is empty.
    #[serde(default)]
    pub(crate) say: String,
    /// A word beside the number.
    #[serde(default)]
    pub(crate) label: String,
}

/// How a figure draws time.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum ViewFile {
    /// A linear axis, without messages.
    ToScale,
    /// Waits are compressed, so that messages can be seen.
    Messages,
}

/// A time of a run.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct WindowFile {
    /// Its begin.
    pub(crate) from: Option<Duration>,
    /// Its end.
    pub(crate) until: Option<Duration>,
}

/// A question of the player. Its texts have the placeholders of `result`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct QuestionFile {
    /// The position in `shows`, from 0, of the entry before which the player stops.
    pub(crate) before: usize,
    /// The question. It can use the placeholders of earlier entries.
    pub(crate) ask: String,
    /// The right answer. It needs a placeholder of the entry `before` or of a later one, so that it
    /// comes from the run.
    pub(crate) answer: String,
    /// The other choices. Without them, the answer must be a whole number, which the student types.
    #[serde(default)]
    pub(crate) wrong: Vec<String>,
    /// The explanation that follows the answer.
    pub(crate) because: Option<String>,
}

impl QuestionFile {
    fn texts(&self) -> impl Iterator<Item = &str> {
        let texts = [&self.ask, &self.answer].into_iter().chain(&self.wrong).chain(&self.because);
        texts.map(String::as_str)
    }
}

/// The outage that a figure shows.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct OutageFile {
    /// The client whose longest outage is drawn.
    pub(crate) client: String,
    /// The names of the nodes of each host. They are drawn in one band.
    #[serde(default)]
    pub(crate) hosts: BTreeMap<String, Vec<String>>,
}

/// The most entries in `shows`, and the greatest `count` of each.
pub(crate) const SHOWN_MAX: usize = 64;

/// A decisive event: the first one that fits, from the time of the previous entry on. It has one of
/// `fact`, `role`, `timer`, `sent`, `delivered`, `lost`, `reply` and `step`, or only `at` and
/// `table`.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct ShownFile {
    /// A node emits this fact.
    pub(crate) fact: Option<String>,
    /// A node changes to this state.
    pub(crate) role: Option<String>,
    /// This timer fires.
    pub(crate) timer: Option<String>,
    /// A message of this kind is sent. Without `to`, the same message to other nodes is drawn, too.
    pub(crate) sent: Option<String>,
    /// A message of this kind arrives.
    pub(crate) delivered: Option<String>,
    /// A message of this kind is lost.
    pub(crate) lost: Option<String>,
    /// An operation of this client ends.
    pub(crate) reply: Option<String>,
    /// The step at this position in `steps`, from 0, is executed. It needs a `say`, whose
    /// placeholders `label` can use.
    pub(crate) step: Option<usize>,
    /// The name, role or place of the node of a fact, a state or a timer.
    pub(crate) node: Option<String>,
    /// The name, role or place of the sender of a message.
    pub(crate) from: Option<String>,
    /// The name, role or place of the receiver of a message.
    pub(crate) to: Option<String>,
    /// The beginning of the label of a message, such as the name of a Redis command.
    pub(crate) begins: Option<String>,
    /// Details that the fact has.
    #[serde(default)]
    pub(crate) with: BTreeMap<String, Value>,
    /// Earlier events do not fit.
    pub(crate) at: Option<Duration>,
    /// The number of fitting events that are passed over.
    #[serde(default)]
    pub(crate) skip: usize,
    /// The number of fitting events that are drawn; 1 if absent. The last one has the caption.
    #[schemars(range(min = 1, max = SHOWN_MAX))]
    pub(crate) count: Option<usize>,
    /// The caption, with `{node}`, `{from}` and `{to}`, the details of a fact, or `{operation}` and
    /// `{result}`. Without it, a fact has the caption of its protocol.
    pub(crate) say: Option<String>,
    /// Replaces the label of the arrow or the timer. For other events, a word beside the number.
    pub(crate) label: Option<String>,
    /// The label of a bracket that ends at the event, with its `{length}`.
    pub(crate) measure: Option<String>,
    /// The position in `shows`, from 0, of the entry at which the bracket begins; the previous one
    /// if absent.
    pub(crate) since: Option<usize>,
    /// The heading of a table of the state after the event. Such tables replace all others.
    pub(crate) table: Option<String>,
    /// The systems in whose figures it is decisive; all if absent.
    pub(crate) only: Option<Vec<String>>,
}

impl super::ScenarioFile {
    /// The captions, labels and headings of the figure, the result and the questions.
    pub fn figure_texts(&self) -> impl Iterator<Item = &str> {
        let entries = self.figure.iter().flat_map(|figure| &figure.shows);
        let texts =
            entries.flat_map(|entry| [&entry.say, &entry.label, &entry.measure, &entry.table]);
        let result = self.figure.iter().map(|figure| &figure.result);
        let questions = self.figure.iter().flat_map(|figure| &figure.questions);
        let questions = questions.flat_map(QuestionFile::texts);
        let captions = self.figure.iter().flat_map(|figure| &figure.captions);
        let captions = captions.flat_map(|it| [it.say.as_str(), it.label.as_str()]);
        texts
            .chain(result)
            .filter_map(Option::as_deref)
            .chain(questions)
            .chain(captions.filter(|it| !it.is_empty()))
    }
}

//! Each figure of the course shows what its sentences say, and the course names only such figures.

#![expect(clippy::unwrap_used, reason = "a test that cannot read a figure must fail")]

use reports::{Report, Story, StoryStep};
use scenarios::registry::shipped;
use scenarios::{catalog, registry};
use sim_engine::{Duration, EventKind, Instant, Meaning};

use crate::manual::markdown::chapters;
use crate::systems::every_run::Drawn;

/// Words with which the trace describes an event that has no sentence.
const TRACE_WORDS: [&str; 3] = [" emits ", "dropped by the scenario", "“"];
/// Phrases in which the name of a message is that of a record, a state or a command.
const NO_MESSAGES: [&str; 6] = [
    "COMMIT record",
    "COMMIT was on its disk",
    "marked FAIL",
    "FAIL needs reports",
    ": FAIL.",
    "CLUSTER MEET returns OK",
];
/// How far the center of a number may be from its event, in pixels. Numbers avoid other marks.
const SHIFT_MAX: i64 = 75;
/// The least width of a wait that a lesson measures, in pixels.
const WAIT_MIN: i64 = 8;

/// The axis and the lanes of one diagram of a figure.
#[derive(Debug)]
struct Panel {
    /// Times in nanoseconds with their x. The axis is linear between two of them.
    knots: Vec<(i64, i64)>,
    /// The indices of nodes with their y.
    lanes: Vec<(i64, i64)>,
}

fn attribute<'s>(element: &'s str, name: &str) -> &'s str {
    let (_, rest) = element.split_once(&format!(" {name}=\"")).unwrap();
    rest.split('"').next().unwrap()
}

fn whole(number: &str) -> i64 {
    number.split('.').next().unwrap().parse().unwrap()
}

fn pairs(text: &str) -> Vec<(i64, i64)> {
    let pairs = text.split(' ').filter_map(|pair| pair.split_once(':'));
    pairs.map(|(key, value)| (whole(key), whole(value))).collect()
}

impl Panel {
    fn all(svg: &str) -> Vec<Self> {
        let elements = svg.lines().filter(|line| line.starts_with(r#"<g class="panel""#));
        let panel = |element| Self {
            knots: pairs(attribute(element, "data-times")),
            lanes: pairs(attribute(element, "data-lanes")),
        };
        elements.map(panel).collect()
    }

    /// The x of a time; `None` if the axis does not reach it.
    fn x(&self, at: Instant) -> Option<i64> {
        let at = i64::try_from(at.nanos()).unwrap();
        let pair = self.knots.windows(2).find(|pair| (pair[0].0..=pair[1].0).contains(&at))?;
        let [(from, left), (to, right)] = [pair[0], pair[1]];
        Some(left + (at - from) * (right - left) / (to - from).max(1))
    }

    /// True if a point is at the event of a step: near its time, and at the lane of its node.
    fn has_at_event(&self, (x, y): (i64, i64), step: &StoryStep, is_moved: bool) -> bool {
        let is_on_time =
            self.x(step.at).is_some_and(|own| is_moved || (own - x).abs() <= SHIFT_MAX);
        let Some(node) = step.node else { return is_on_time };
        let index = i64::try_from(node.index()).unwrap();
        let lane = self.lanes.iter().find(|(own, _)| *own == index);
        is_on_time && lane.is_some_and(|(_, own)| (own - y).abs() <= SHIFT_MAX)
    }
}

/// Checks a lesson that is drawn as a timeline.
pub(crate) fn check_lesson(drawn: &Drawn) {
    let Drawn { scenario, prepared, report, figure } = drawn;
    if !scenario.file.has_figure() || !scenario.value()["figure"]["shows"].is_array() {
        return;
    }
    assert!(!figure.svg.contains(r#"class="rows""#), "it is drawn as a failure");
    let panels = Panel::all(&figure.svg);
    let kinds = registry::find(prepared.protocol).unwrap().messages;
    let mut flaws = Vec::new();
    for step in Story::of(report).steps {
        let mut own = Vec::new();
        own.extend(misplaced(&step, report, &figure.svg, &panels));
        own.extend(undrawn_messages(&step.sentence, kinds, &figure.svg));
        own.extend(unfinished(&step.sentence));
        own.extend(hidden_wait(&step, &panels));
        flaws.extend(own.iter().map(|flaw| format!("{flaw}: {}", step.sentence)));
    }
    flaws.extend(hidden_measures(report, &panels));
    assert!(flaws.is_empty(), "{}", flaws.join("\n    "));
}

/// A caption has its number at its event.
fn misplaced(step: &StoryStep, report: &Report, svg: &str, panels: &[Panel]) -> Option<String> {
    let Some((_, group)) = svg.split_once(&format!("-step-{}\" class=\"step\"", step.number))
    else {
        return Some("no number is drawn".to_owned());
    };
    let (_, disc) = group.split_once("<circle").unwrap();
    let center = (whole(attribute(disc, "cx")), whole(attribute(disc, "cy")));
    // The number of a decisive step stands at the last message that the step is about.
    let is_moved = report.trace.events.iter().any(|event| {
        let mut meanings = report.trace.meanings(event).iter();
        event.at == step.at
            && matches!(event.what, EventKind::Step { .. })
            && meanings.any(|meaning| matches!(meaning, Meaning::Decisive { .. }))
    });
    let is_placed = panels.iter().any(|panel| panel.has_at_event(center, step, is_moved));
    (!is_placed).then(|| "the number is not at the event".to_owned())
}

/// A message that a caption names is an arrow, unless the caption says that there is none.
fn undrawn_messages(sentence: &str, kinds: &[&str], svg: &str) -> Vec<String> {
    let arrows: Vec<&str> = svg.lines().filter(|line| line.contains(r#"class="msg""#)).collect();
    let is_drawn = |kind: &str| {
        arrows.iter().any(|arrow| words(&arrow.to_lowercase()).contains(&&*kind.to_lowercase()))
    };
    let sentence =
        NO_MESSAGES.into_iter().fold(sentence.to_owned(), |it, part| it.replace(part, ""));
    let words = words(&sentence);
    let mut undrawn = Vec::new();
    for (position, word) in words.iter().enumerate() {
        // `Commit` at the beginning of a sentence is a plain word, and `COMMIT` never is.
        let is_name = word.chars().skip(1).any(|letter| letter.is_ascii_uppercase());
        let is_kind = kinds.iter().any(|kind| kind.eq_ignore_ascii_case(word));
        let is_denied =
            position > 0 && ["no", "No", "not", "without"].contains(&words[position - 1]);
        if is_name && is_kind && !is_denied && !is_drawn(word) {
            undrawn.push(format!("no arrow is a {word}"));
        }
    }
    undrawn
}

fn words(text: &str) -> Vec<&str> {
    text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

/// A caption is a whole sentence, in the words of the field.
fn unfinished(sentence: &str) -> Option<String> {
    // Between two values, the dots stand for a range.
    if sentence.replace(" … x=", "").contains('…') {
        return Some("the sentence is cut".to_owned());
    }
    let word = TRACE_WORDS.into_iter().find(|word| sentence.contains(word))?;
    Some(format!("`{}` is a word of the trace", word.trim()))
}

/// A wait that a caption measures, as in "for 182 ms", lies on the axis before or after its event.
fn hidden_wait(step: &StoryStep, panels: &[Panel]) -> Option<String> {
    // The caption of a fault states how long it will last, and its band shows that.
    if step.sign.is_some() {
        return None;
    }
    let words: Vec<&str> = step.sentence.split(' ').collect();
    for triple in words.windows(3).filter(|it| ["for", "after", "After"].contains(&it[0])) {
        let unit = triple[2].trim_end_matches(['.', ',', ':', ';']);
        let Ok(length) = format!("{}{unit}", triple[1]).parse::<Duration>() else { continue };
        // The caption has rounded the length.
        let length = length.as_nanos() / 10 * 9;
        let begin = Instant::from_nanos(step.at.nanos().saturating_sub(length));
        let end = step.at + Duration::nanos(length);
        if !is_visible(begin, step.at, panels) && !is_visible(step.at, end, panels) {
            return Some(format!("the axis lacks the wait of {} {unit}", triple[1]));
        }
    }
    None
}

/// The brackets of `measure` lie on the axis.
fn hidden_measures(report: &Report, panels: &[Panel]) -> Vec<String> {
    let mut hidden = Vec::new();
    for event in &report.trace.events {
        for meaning in report.trace.meanings(event) {
            if let Meaning::Measures { since, text } = meaning
                && *since < event.at
                && !is_visible(*since, event.at, panels)
            {
                hidden.push(format!("the axis lacks the wait: {text}"));
            }
        }
    }
    hidden
}

fn is_visible(from: Instant, to: Instant, panels: &[Panel]) -> bool {
    let width = |panel: &Panel| Some(panel.x(to)? - panel.x(from)?);
    panels.iter().filter_map(width).any(|width| width >= WAIT_MIN)
}

/// The variants in a text. `@name` belongs to the scenario that was named last.
fn variants_in(text: &str) -> Vec<String> {
    let mut variants = Vec::new();
    let mut scenario = "";
    for word in text.split(|c: char| !c.is_ascii_alphanumeric() && !"-@".contains(c)) {
        let (name, variant) = word.split_once('@').unwrap_or((word, ""));
        let is_known = catalog::find(name).is_some();
        if is_known {
            scenario = name;
        }
        if !variant.is_empty() && (is_known || name.is_empty()) {
            variants.push(format!("{scenario}@{variant}"));
        }
    }
    variants
}

#[test]
fn each_variant_of_the_course_has_a_figure_and_a_result() {
    const OF_THE_CORE: [&str; 5] = ["raft", "zab", "redis", "atomic-commit", "quorum"];
    let mut core = std::collections::BTreeSet::new();
    let mut lacking = Vec::new();
    for name in chapters().iter().flat_map(|chapter| variants_in(chapter.text())) {
        let scenario = shipped().load(&name).unwrap_or_else(|problem| panic!("{problem}"));
        let figure = &scenario.value()["figure"];
        // Charts and comparisons end with the range of their measure.
        let is_measured = figure["chart"].is_object() || !figure["shows"].is_array();
        let has_result = figure["result"].is_string() || is_measured;
        if !scenario.file.has_figure() || !has_result {
            lacking.push(name);
        } else if OF_THE_CORE.contains(&scenario.family()) {
            core.insert(name);
        }
    }
    assert_eq!(lacking, [""; 0]);
    assert!(core.len() >= 80, "only {} lessons", core.len());
}

#[test]
fn the_checks_of_captions_detect_flaws() {
    let svg = r#"<g class="msg" aria-label="n1 sends vote (RequestVote) to n2">"#;
    let kinds = ["RequestVote", "AckEpoch"];
    assert_eq!(undrawn_messages("A RequestVote, and no ACKEPOCH.", &kinds, svg), [""; 0]);
    assert_eq!(undrawn_messages("n2 sends ACKEPOCH.", &kinds, svg).len(), 1);
    assert!(unfinished("n2 emits looking.").is_some() && unfinished("The counter of…").is_some());
    let panels = [Panel { knots: vec![(1_000, 0), (2_000, 100)], lanes: Vec::new() }];
    let [early, first, last] = [0, 1_000, 2_000].map(Instant::from_nanos);
    assert!(is_visible(first, last, &panels) && !is_visible(early, last, &panels));
}

//! The choices of a figure, in the terms of the field `figure` of a scenario.

use serde::Serialize;
use sim_engine::{Duration, Instant};

use super::panel::Run;
use crate::lang::translate;
use crate::preset::Preset;
use crate::report::Report;
use crate::sort::Sort;
use crate::story::lesson::Lesson;
use crate::story::{Scene, Story, StoryStep, Window, selection};

/// The heading of a table whose own one may be false.
pub const PLAIN_TABLE: &str = "state";
/// The most captions that are offered although the figure lacks them.
const FURTHER_MAX: usize = 30;

/// What the figure of a run shows, and what else it could tell.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Block {
    /// True if it has a linear axis and no messages.
    pub is_to_scale: bool,
    /// The begin of the time that it tells.
    pub from: Duration,
    /// The end of that time.
    pub until: Duration,
    /// The names of all nodes.
    pub nodes: Vec<String>,
    /// In the order of time.
    pub captions: Vec<BlockCaption>,
}

/// An entry for `figure.captions`.
#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct BlockCaption {
    /// Its time, in whole milliseconds.
    pub at: Duration,
    /// The name of its fact, or its kind.
    pub event: &'static str,
    /// The name of its node.
    pub node: Option<String>,
    /// Its words, in the current language.
    pub sentence: String,
    /// False if the figure lacks it.
    pub is_drawn: bool,
}

impl Block {
    /// `None` for a failure that is drawn as rows.
    pub fn of(report: &Report) -> Option<Self> {
        let Run { scene, story, .. } = Run::of(report, Preset::Figure);
        if scene.account.is_some() {
            return None;
        }

        let node_list = &report.trace.node_list;
        let caption = |step: &StoryStep, is_drawn| BlockCaption {
            at: whole_millis(step.at),
            event: step.kind,
            node: step.node.map(|node| node_list.name(node).to_owned()),
            sentence: translate(&step.sentence).into_owned(),
            is_drawn,
        };
        let mut captions: Vec<_> = story.steps.iter().map(|step| caption(step, true)).collect();
        captions.extend(
            story.others(report, &scene).iter().take(FURTHER_MAX).map(|step| caption(step, false)),
        );
        captions.order_by(|caption| caption.at);

        let window = Window::of(&scene);
        Some(Self {
            is_to_scale: scene.lesson.is_to_scale == Some(true),
            from: whole_millis(window.from),
            until: Duration::millis(window.to.nanos().div_ceil(1_000_000)),
            nodes: node_list.iter().map(|(_, node)| node.name.clone()).collect(),
            captions,
        })
    }

    /// True if the figure of a run is drawn to scale.
    pub fn is_to_scale(report: &Report) -> bool {
        report.script().is_some()
            && Run::of(report, report.preset).scene.lesson.is_to_scale == Some(true)
    }
}

/// How the figure of a run departs from the field `figure` of its scenario.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct Misfits {
    /// A clause for each entry of `captions` that is not drawn with its event.
    pub captions: Vec<Option<String>>,
    /// The names of the drawn lanes, if they differ from `lanes`.
    pub lanes: Option<Vec<String>>,
    /// True if a violation is drawn although `captions` lacks it.
    pub adds_violation: bool,
}

impl Misfits {
    /// Finds none in a poster or in the rows of a failure, which are not the edited timeline.
    pub fn find(report: &Report) -> Self {
        if report.preset == Preset::Poster || !Lesson::of(report).is_edited() {
            return Self::default();
        }
        let scene = Scene::of(report);
        if scene.account.is_some() {
            return Self::default();
        }

        let story = Story::from_scene(report, &scene);
        let captions = selection::misfits(&scene, &story, report.preset);
        let adds_violation = selection::adds_violation(&scene, &story);
        Self { captions, lanes: other_lanes(report, &scene.lesson), adds_violation }
    }
}

fn other_lanes(report: &Report, lesson: &Lesson<'_>) -> Option<Vec<String>> {
    if lesson.lanes.is_empty() || lesson.is_declared() {
        return None;
    }
    let drawn = super::lay_out(report, report.preset).plot.lanes;
    if drawn.iter().map(|lane| &lane.node).eq(lesson.lanes) {
        return None;
    }
    Some(drawn.into_iter().map(|lane| lane.name).collect())
}

fn whole_millis(at: Instant) -> Duration {
    Duration::millis(at.since(Instant::ZERO).as_millis())
}

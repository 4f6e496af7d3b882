//! Role bars: the hue shows the epoch, the height the role; each change has a label.

use sim_engine::{FaultView, Instant, Meaning, NodePart, RoleClass, Standing};

use crate::figure::choose::PanelKind;
use crate::figure::layout::{
    Bar, BarStyle, ESSENTIAL, Frame, Home, Label, Mark, OPTIONAL, Rank, Spot, Tag, entry_sign,
    epoch_sign,
};
use crate::sort::Sort;
use crate::story::{Scene, StateSpan};
use crate::svg::{Font, Px, Rect, Token};
use crate::words;

/// A bar shows a longer text only if this much of it stays visible around the pill.
const PILL_MARGIN: Px = 400;
/// A bar up to this width is too short for a label of its own, if its neighbor has the same epoch.
const SHORT_BAR: Px = 300;
/// An epoch that is labeled further left is repeated only on a bar wider than this.
const REPEAT_WIDTH: Px = 700;

/// The usual distance of a text from the begin of its bar, and the least one.
const TEXT_INDENT: Px = 80;
const TEXT_INDENT_MIN: Px = 10;
/// A text in a solid bar moves to the right in these steps.
const TEXT_STEP: usize = 40;
/// The words "still leader" begin at least this far into a bar, after its first text.
const STILL_INDENT_MIN: Px = 2_000;

/// The distances of a pill from the begin of its bar. Each such deviation adds 1 to its cost.
const PILL_INDENTS: [Px; 12] = [80, 120, 160, 200, 260, 320, 400, 500, 30, 700, 1_000, 1_500];
const DEVIATION_PER_COST: Px = 20;
const PILL_COST_MAX: i64 = 300;
/// A pill that does not fit stands above or below its bar, unless that is narrower than this.
const LABELED_WIDTH_MIN: Px = 150;
const PILL_ROWS: [Px; 2] = [-190, 190];
const PILL_SHIFTS: [Px; 4] = [0, -100, 100, -250];

/// The bars of all lanes: thick ones with text, thin ones with pills.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    if !frame.scene.contents.is_empty() {
        return marks;
    }

    for lane in frame.lanes.list.iter().filter(|lane| !lane.is_client) {
        let states = shown_states(frame, lane.node);
        let mut labeled = None;

        for (index, state) in states.iter().enumerate() {
            let bar = bar(frame, state, lane.y, index + 1);
            let epoch = Some(state.standing.epoch);
            if bar.rect.w <= 0 {
                continue;
            }

            if bar.style == BarStyle::Solid {
                marks.extend(inscriptions(frame, state, bar.rect));
                labeled = epoch;
            } else if let Some(text) = pill_text(frame, &states[index..], &bar, labeled == epoch) {
                marks.push(pill(frame, text, &bar).into());
                labeled = epoch;
            }
            marks.push(Mark::Bar(bar));
        }
    }
    marks
}

/// The bar of a state; `number` counts the bars of its lane.
pub(super) fn bar(frame: &Frame<'_>, state: &StateSpan, y: Px, number: usize) -> Bar {
    let (from, to) = frame.across(state.from, Some(state.to));
    let name = frame.name(state.node);
    let style = BarStyle::of(state);
    Bar {
        id: format!("role-{name}-{number}"),
        rect: Rect::new(from, y - style.half(), to - from, 2 * style.half()),
        style,
        epoch: frame.scene.hue(state.standing.epoch),
        title: title(frame, state, &name),
    }
}

/// The visible states of a node; equal consecutive ones are merged.
fn shown_states(frame: &Frame<'_>, node: sim_engine::NodeId) -> Vec<StateSpan> {
    let mut shown: Vec<StateSpan> = Vec::new();
    for state in frame.scene.states.iter().filter(|state| state.node == node) {
        let mut state = state.clone();
        state.from = state.from.max(frame.chosen.from);
        state.to = state.to.min(frame.chosen.to);
        if state.to < state.from || state.standing.class == RoleClass::Client {
            continue;
        }

        match shown.last_mut() {
            Some(last) if is_continued(last, &state) => {
                last.to = state.to;
            }
            Some(_) | None => shown.push(state),
        }
    }

    if frame.scene.script.is_some() && frame.chosen.detail == crate::preset::Detail::Lesson {
        shown = super::elections::fold(frame.scene, &shown);
    }

    // A state has a gap wherever its lease has lapsed.
    for lapse in frame.scene.lapses(node) {
        if let Some(index) = shown.iter().position(|it| (it.from..it.to).contains(&lapse.from)) {
            let rest = StateSpan { from: lapse.to, ..shown[index].clone() };
            shown[index].to = lapse.from;
            if rest.from < rest.to {
                shown.insert(index + 1, rest);
            }
        }
    }
    shown
}

fn is_continued(last: &StateSpan, next: &StateSpan) -> bool {
    last.to == next.from && (last.standing, last.replicated()) == (next.standing, next.replicated())
}

/// What the epoch of a bar is called, and the epoch with its sign.
fn epoch_of(scene: &Scene<'_>, state: &StateSpan) -> (&'static str, String) {
    let epoch = state.standing.epoch;
    let second = state.meanings.iter().find_map(|meaning| match meaning {
        Meaning::SecondEpoch { name, is_on_bar: true, .. } => {
            Some((*name, entry_sign(scene, epoch)))
        }
        _ => None,
    });
    second.unwrap_or_else(|| (scene.trace.lexicon.epoch, epoch_sign(scene, epoch)))
}

fn title(frame: &Frame<'_>, state: &StateSpan, name: &str) -> String {
    let (word, sign) = epoch_of(frame.scene, state);
    let epoch =
        if sign.is_empty() { String::new() } else { format!(", {word} {}", state.standing.epoch) };
    let from = words::moment(state.from);
    let to = words::moment(state.to);
    format!("{name} is {}{epoch}, {from} to {to}", state.standing.role)
}

/// The text on the bar of the first of `states`. `is_known`: its epoch is labeled further left.
fn pill_text(frame: &Frame<'_>, states: &[StateSpan], bar: &Bar, is_known: bool) -> Option<String> {
    let state = &states[0];
    let next = states.get(1);
    let width = bar.rect.w;
    let role = state.label();
    if role == super::elections::REPEATED {
        return Some(role.to_owned());
    }

    let is_hatched = bar.style == BarStyle::Hatched;
    let followed = state.replicated().map(|leader| format!("replica of {}", frame.name(leader)));
    if let Some(text) = followed.filter(|text| width > Font::PILL.width(text) + PILL_MARGIN) {
        return Some(text);
    }
    if needs_role(frame, state)
        || (is_hatched && is_known && width > Font::PILL.width(role) + PILL_MARGIN)
    {
        return Some(role.to_owned());
    }

    // Otherwise the pill names the epoch, unless that is obvious.
    let is_short =
        width < SHORT_BAR && next.is_some_and(|it| it.standing.epoch == state.standing.epoch);
    let is_as_set_up = frame.scene.first_epochs.is_some() && bar.epoch == 1;
    let is_needless = is_short
        || is_as_set_up
        || (is_known && width <= REPEAT_WIDTH)
        || (is_hatched && is_labeled_next(frame, state, next));
    Some(hue_sign(frame, state)).filter(|sign| !is_needless && !sign.is_empty())
}

/// What the hue of a bar stands for: its epoch, or the leader that an observer reports.
fn hue_sign(frame: &Frame<'_>, state: &StateSpan) -> String {
    let trace = frame.scene.trace;
    let epoch = state.standing.epoch;
    let (_, sign) = epoch_of(frame.scene, state);

    let observes = state.means(&Meaning::ObservesLeader);
    let mut leaders = frame.scene.states.iter().filter(|other| other.is_leader());
    match leaders.find(|leader| observes && leader.standing.epoch == epoch) {
        Some(leader) => format!("→ {}", words::name(&trace.node_list, leader.node)),
        None => sign,
    }
}

/// True if only its role explains a bar: it has no epoch, or it is a leader that does not serve.
/// A follower without an epoch needs it only if it is shown under another name.
fn needs_role(frame: &Frame<'_>, state: &StateSpan) -> bool {
    match state.standing.class {
        RoleClass::Candidate => epoch_sign(frame.scene, state.standing.epoch).is_empty(),
        RoleClass::Observer => state.standing.leads,
        RoleClass::Follower => state.standing.epoch == 0 && state.label() != state.standing.role,
        RoleClass::Leader | RoleClass::Decided | RoleClass::Client => false,
    }
}

/// True if the bar of a candidate is followed by a leader's bar with the same epoch.
fn is_labeled_next(frame: &Frame<'_>, state: &StateSpan, next: Option<&StateSpan>) -> bool {
    next.is_some_and(|next| {
        next.standing.epoch == state.standing.epoch
            && next.standing.class == RoleClass::Leader
            && frame.axis.x(next.to) - frame.axis.x(next.from) > SHORT_BAR
    })
}

/// The text in a solid bar. It is repeated where another node has taken over.
pub(super) fn inscriptions(frame: &Frame<'_>, state: &StateSpan, bar: Rect) -> Vec<Mark> {
    let scene = frame.scene;
    let Standing { role, epoch, .. } = state.standing;
    let (word, sign) = epoch_of(scene, state);
    let suffix = if sign.is_empty() { String::new() } else { format!(" · {word} {epoch}") };
    let name = words::capital(role);

    // The texts get shorter. Among several masters, the role says more than the epoch.
    let texts = match scene.slots_during(state) {
        Some(slots) => {
            let changed = if scene.hue(epoch) == 1 { "" } else { &suffix };
            vec![format!("Slots {slots}{changed}"), format!("{name}{suffix}"), name, sign]
        }
        None => vec![format!("{name}{suffix}"), sign],
    };

    let mut marks = vec![inscription(frame, state, (bar.x, bar), texts)];
    if let Some(at) = replaced_at(frame, state) {
        let from = frame.axis.x(at).max(bar.x + STILL_INDENT_MIN);
        marks.push(inscription(frame, state, (from, bar), vec![format!("still {role}{suffix}")]));
    }
    marks
}

/// The first of some texts that fits into a bar, to the right of a position.
fn inscription(frame: &Frame<'_>, state: &StateSpan, room: (Px, Rect), texts: Vec<String>) -> Mark {
    let mut label = Label::new(Rank::Interval);
    for text in texts.into_iter().filter(|text| !text.is_empty()) {
        let tag = Tag::new(text, Font::LABEL, Token::Onfill).on(Home::Bar);
        let spots = spots_inside(frame, state, room, tag.rect.w);
        label = label.form(tag, spots, ESSENTIAL);
    }
    Mark::Label(label)
}

/// The time at which another node takes the role of a leader that keeps it.
fn replaced_at(frame: &Frame<'_>, old: &StateSpan) -> Option<Instant> {
    let scene = frame.scene;
    let successor = scene.states.iter().find(|new| {
        (old.standing.leads && new.standing.role == old.standing.role)
            && (old.from < new.from && new.from < old.to)
            && new.standing.epoch != old.standing.epoch
            && scene.slots_during(new) == scene.slots_during(old)
            && !has_led_before(scene, new)
    });
    successor.map(|new| new.from)
}

/// True for a former leader that restarts with its old claim: it succeeds nobody.
fn has_led_before(scene: &Scene<'_>, state: &StateSpan) -> bool {
    scene.states.iter().any(|earlier| {
        (earlier.node, earlier.standing) == (state.node, state.standing)
            && earlier.from < state.from
    })
}

/// The spots in a bar to the right of `from`, except where the node is paused.
fn spots_inside(frame: &Frame<'_>, state: &StateSpan, (from, bar): (Px, Rect), w: Px) -> Vec<Spot> {
    let pauses = frame.scene.conditions.iter().filter(|fault| {
        let FaultView::Node { node, part, .. } = fault.view else { return false };
        (*node, *part) == (state.node, NodePart::Pause)
    });
    let pauses: Vec<_> = pauses.map(|pause| frame.across(pause.from, pause.to)).collect();

    let lefts =
        (from + TEXT_INDENT..bar.right()).step_by(TEXT_STEP).chain([from + TEXT_INDENT_MIN]);
    let fitting = lefts.filter(|x| x + w < bar.right());
    let clear = fitting.filter(|x| pauses.iter().all(|(left, right)| x + w <= *left || right <= x));
    clear.map(|x| (x, bar.mid_y(), 0)).collect()
}

/// A pill at the begin of a bar; above or below it if the bar is too short.
fn pill(frame: &Frame<'_>, text: String, bar: &Bar) -> Label {
    let (x, y, width) = (bar.rect.x, bar.rect.mid_y(), bar.rect.w);
    let tag = Tag::new(text, Font::PILL, Token::of_epoch(bar.epoch));
    let tag = if bar.style == BarStyle::Dashed { tag } else { tag.outlined() };

    let indents = PILL_INDENTS.into_iter().filter(|indent| indent + tag.rect.w <= width);
    let on_bar = indents.map(|indent| {
        (x + indent, y, i64::from((indent - TEXT_INDENT).abs() / DEVIATION_PER_COST))
    });
    let label = Label::new(Rank::Interval).form(tag.clone().on(Home::Bar), on_bar, PILL_COST_MAX);
    if width < LABELED_WIDTH_MIN || matches!(frame.chosen.panel, PanelKind::Overview(_)) {
        return label;
    }

    let near = PILL_ROWS.map(|dy| PILL_SHIFTS.map(|dx| (x + dx, y + dy, 0)));
    label.form(tag, near.concat(), OPTIONAL)
}

/// The times at which bars change; empty if there are too many for the axis.
pub(crate) fn changes(scene: &Scene<'_>, from: Instant, to: Instant) -> Vec<Instant> {
    const CHANGES_MAX: usize = 60;
    let mut moments: Vec<Instant> = scene
        .states
        .iter()
        .filter(|state| state.standing.class != RoleClass::Client)
        .map(|state| state.from)
        .chain(scene.trace.node_list.ids().flat_map(|id| scene.lapses(id)).map(|lapse| lapse.from))
        .chain(scene.contents.iter().flat_map(|content| [content.from, content.to]))
        .filter(|at| from < *at && *at < to)
        .collect();
    moments.order();
    moments.dedup();
    if moments.len() > CHANGES_MAX { Vec::new() } else { moments }
}

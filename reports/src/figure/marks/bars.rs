//! Role bars: the hue shows the epoch, the height the role; each change has a label.

use sim_engine::{FaultView, Instant, Meaning, NodePart, RoleClass, Standing};

use crate::figure::choose::Panel;
use crate::figure::layout::{
    Bar, BarStyle, Frame, Home, Label, Mark, Rank, Spot, Tag, entry_sign, epoch_sign,
};
use crate::sort::Sort;
use crate::story::{Scene, StateSpan, words};
use crate::svg::{Font, Px, Rect, Token};

/// The bars of all lanes: thick ones with text, thin ones with pills.
pub(super) fn marks(frame: &Frame<'_>) -> Vec<Mark> {
    let mut marks = Vec::new();
    if !frame.scene.contents.is_empty() {
        return marks;
    }
    for lane in frame.lanes.list.iter().filter(|lane| !lane.is_client) {
        let states = shown_states(frame, lane.node);
        let mut labeled = None;
        for (i, state) in states.iter().enumerate() {
            let bar = bar(frame, state, lane.y, i + 1);
            let epoch = Some(state.standing.epoch);
            if bar.rect.w <= 0 {
                continue;
            }
            if bar.style == BarStyle::Solid {
                marks.extend(inscriptions(frame, state, bar.rect));
                labeled = epoch;
            } else if let Some(text) = pill_text(frame, &states[i..], &bar, labeled == epoch) {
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
    for lapse in frame.scene.lapses(node) {
        let has_lapse = |state: &StateSpan| state.from <= lapse.from && lapse.from < state.to;
        if let Some(index) = shown.iter().position(has_lapse) {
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
    if let Some(text) = followed.filter(|text| width > Font::PILL.width(text) + 400) {
        return Some(text);
    }
    if needs_role(frame, state) || (is_hatched && is_known && width > Font::PILL.width(role) + 400)
    {
        return Some(role.to_owned());
    }
    let is_short = width < 300 && next.is_some_and(|it| it.standing.epoch == state.standing.epoch);
    let is_as_set_up = frame.scene.first_epochs.is_some() && bar.epoch == 1;
    let is_needless = is_short
        || is_as_set_up
        || (is_known && width <= 700)
        || (is_hatched && is_labeled_next(frame, state, next));
    Some(hue_sign(frame, state)).filter(|sign| !is_needless && !sign.is_empty())
}

/// What the hue of a bar stands for: its epoch, or the leader that an observer reports.
fn hue_sign(frame: &Frame<'_>, state: &StateSpan) -> String {
    let trace = frame.scene.trace;
    let epoch = state.standing.epoch;
    let observes = state.means(&Meaning::ObservesLeader);
    let mut leaders = frame.scene.states.iter().filter(|other| other.is_leader());
    match leaders.find(|leader| observes && leader.standing.epoch == epoch) {
        Some(leader) => format!("→ {}", words::name(&trace.node_list, leader.node)),
        None => epoch_of(frame.scene, state).1,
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
            && frame.axis.x(next.to) - frame.axis.x(next.from) > 300
    })
}

/// The text in a solid bar. It is repeated where another node has taken over.
pub(super) fn inscriptions(frame: &Frame<'_>, state: &StateSpan, bar: Rect) -> Vec<Mark> {
    let scene = frame.scene;
    let Standing { role, epoch, .. } = state.standing;
    let (word, sign) = epoch_of(scene, state);
    let with_epoch = |text: &str| match sign.as_str() {
        "" => text.to_owned(),
        _ => format!("{text} · {word} {epoch}"),
    };
    let owned = scene.slots_during(state).map(|slots| format!("Slots {slots}"));
    let owned = owned.map(|text| if scene.hue(epoch) == 1 { text } else { with_epoch(&text) });
    let inside = |texts: Vec<String>, from: Px| {
        let texts = texts.into_iter().filter(|text| !text.is_empty());
        Mark::Label(texts.fold(Label::new(Rank::Interval), |label, text| {
            let tag = Tag::new(text, Font::LABEL, Token::Onfill).on(Home::Bar);
            let spots = spots_inside(frame, state, (from, bar), tag.rect.w);
            label.form(tag, spots, 1_000)
        }))
    };
    // Among several masters the role says more than the epoch.
    let bare = owned.as_ref().map(|_| words::capital(role));
    let texts = owned.into_iter().chain([with_epoch(&words::capital(role))]);
    let texts = texts.chain(bare).chain([sign.clone()]);
    let mut marks = vec![inside(texts.collect(), bar.x)];
    if let Some(at) = replaced_at(frame, state) {
        let from = frame.axis.x(at).max(bar.x + 2_000);
        marks.push(inside(vec![with_epoch(&format!("still {role}"))], from));
    }
    marks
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
    let lefts = (from + 80..bar.right()).step_by(40).chain([from + 10]);
    let fits = |x: &Px| x + w < bar.right() && pauses.iter().all(|it| x + w <= it.0 || it.1 <= *x);
    lefts.filter(fits).map(|x| (x, bar.mid_y(), 0)).collect()
}

/// A pill at the begin of a bar; above or below it if the bar is too short.
fn pill(frame: &Frame<'_>, text: String, bar: &Bar) -> Label {
    let x = bar.rect.x;
    let y = bar.rect.mid_y();
    let width = bar.rect.w;
    let tag = Tag::new(text, Font::PILL, Token::of_epoch(bar.epoch));
    let tag = if bar.style == BarStyle::Dashed { tag } else { tag.outlined() };
    let shifts = [80_i32, 120, 160, 200, 260, 320, 400, 500, 30, 700, 1_000, 1_500].into_iter();
    let on_bar = shifts
        .filter(|dx| dx + tag.rect.w <= width)
        .map(|dx| (x + dx, y, i64::from((dx - 80).abs() / 20)));
    let label = Label::new(Rank::Interval).form(tag.clone().on(Home::Bar), on_bar, 300);
    if width < 150 || matches!(frame.chosen.panel, Panel::Overview(_)) {
        return label;
    }
    let near = [-190, 190].map(|dy| [0, -100, 100, -250].map(|dx| (x + dx, y + dy, 0)));
    label.form(tag, near.concat(), 200)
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

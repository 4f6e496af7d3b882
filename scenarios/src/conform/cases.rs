//! Judges all recordings of one case together. A simulation with enough jitter would contain every
//! recorded time, so the simulated times must not vary much more than the real ones.

use reports::sort::Sort;

use super::limits::{drawn, limit};
use super::micros::Micros;
use super::recording::Recording;
use super::verdict::{Conformance, Conformity};
use super::windows::{GRAIN, RUNS_MIN, Spread, Window};

/// The fewest recorded times that show how much the real system varies.
const RECORDINGS_MIN: usize = 5;

/// Marks the windows that are too wide. `all` contains the result for each of the recordings.
pub(crate) fn judge_together(recordings: &[Recording], all: &mut [Conformity]) {
    for (index, recording) in recordings.iter().enumerate() {
        let is_same = |other: &Recording| other.file.case == recording.file.case;
        let case = recordings.iter().zip(&*all).filter(|(other, _)| is_same(other));
        let mut case: Vec<&Conformity> = case.map(|(_, one)| one).collect();
        // A file that is named twice counts once.
        case.order_by(|one| &one.recording);
        case.dedup_by_key(|one| &one.recording);
        let own = &all[index].windows;
        let why = own.iter().enumerate().map(|(at, window)| {
            // Phases can have the same name.
            let is_meant = |other: &&Window| other.event == window.event;
            let nth = own[..at].iter().filter(is_meant).count();
            let others = case.iter().filter_map(|one| one.windows.iter().filter(is_meant).nth(nth));
            too_wide(window, others.filter_map(|other| other.recorded_ms).collect(), recording)
        });
        let why: Vec<Option<String>> = why.collect();
        if why.iter().any(Option::is_some) && all[index].not_played.is_empty() {
            all[index].decide(Conformance::Differs);
        }
        for (window, why) in all[index].windows.iter_mut().zip(why) {
            window.too_wide = why;
        }
    }
}

fn too_wide(window: &Window, recorded: Vec<Micros>, recording: &Recording) -> Option<String> {
    if window.runs < RUNS_MIN || window.start_up_ms.is_some() {
        return None;
    }
    let simulated = window.simulated_ms?.width();
    let count = recorded.len();
    let (most, reason) = if count >= RECORDINGS_MIN {
        let real = Spread::of(recorded)?.width();
        let most = real.max(GRAIN).times(2).max(drawn(recording, &window.event));
        (most, format!("twice the {} ms of {count} recordings", real.round()))
    } else {
        let most = limit(recording, &window.event)?;
        (most, format!("the {} ms that the timers of the system explain", most.round()))
    };
    (simulated > most)
        .then(|| format!("p5..p95 is {} ms wide, more than {reason}", simulated.round()))
}

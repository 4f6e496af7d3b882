//! Random settings leave the main properties of each protocol judged in most seeds.

use scenarios::family::{JUDGED, Judged};
use serde_json::Value;

use crate::support::folder::Folder;
use crate::support::selection::is_protocol_selected;

#[test]
fn main_properties_are_judged_in_70_percent_of_the_seeds() {
    let folder = Folder::new("judged");
    let mut too_rare = Vec::new();
    let selected = JUDGED.iter().filter(|judged| is_protocol_selected(judged.protocol));
    for &Judged { scenario, safety, liveness, .. } in selected {
        let too_rare_in = |seeds: u64| {
            let words =
                format!("sweep {scenario} --randomize --seeds 0..{seeds} --format json --no-files");
            let (code, out, notes) = folder.texts(&words);
            assert_eq!(code, 0, "{scenario}: {out}{notes}");
            let summary: Value = out.parse().unwrap();
            assert_eq!(summary["strict_seeds"], seeds / 5, "{scenario}");
            let is_rare = |invariant: &&str| {
                summary["judged"][invariant]["percent"].as_u64().is_none_or(|percent| percent < 70)
            };
            let rare = [safety, liveness].into_iter().filter(is_rare);
            rare.map(|invariant| format!("{scenario}: `{invariant}`")).collect::<Vec<_>>()
        };
        // A share of 80 % is below 70 % in one of thirty small samples, so a large one decides.
        if !too_rare_in(50).is_empty() {
            too_rare.extend(too_rare_in(500));
        }
    }
    assert_eq!(too_rare, [""; 0]);
}

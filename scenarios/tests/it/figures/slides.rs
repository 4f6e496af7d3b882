//! Slides can be read in a lecture hall, and a sequence of them does not give the next step away.

#![expect(clippy::unwrap_used, reason = "a test that cannot be set up must fail")]

use reports::Report;
use reports::figure::{Detail, Options, Preset, render, steps};
use scenarios::registry::shipped;
use scenarios::run;
use sim_engine::Recording;

use crate::figures::layout::report_of;
use crate::support::selection::systems;

fn report(name: &str) -> Report {
    let scenario = shipped().load(name).unwrap_or_else(|problem| panic!("{problem}"));
    let prepared = &systems(&scenario)[0];
    report_of(prepared, run(prepared, scenario.seed(), Recording::Everything))
}

fn values<'a>(svg: &'a str, attribute: &str) -> Vec<&'a str> {
    let start = format!(" {attribute}=\"");
    svg.split(&start).skip(1).map(|rest| rest.split('"').next().unwrap()).collect()
}

/// A decimal number in thousandths, rounded down.
fn thousandths(number: &str) -> u64 {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    format!("{whole}{fraction:0<3.3}").parse().unwrap()
}

/// The size of the smallest text on 1280 by 720, in whole pixels.
fn smallest_text(svg: &str) -> u64 {
    let height = thousandths(values(svg, "viewBox")[0].rsplit(' ').next().unwrap());
    values(svg, "font-size").into_iter().map(thousandths).min().unwrap() * 720 / height
}

#[test]
fn text_on_slides_has_at_least_16_pixels() {
    for name in [
        "split-brain",
        "sen-partition-split-brain",
        "txn2-coordinator-crash-blocks-locks",
        "paxos-hidden-choice",
        "lock-redlock-faults",
    ] {
        let report = report(name);
        let slide = render(&report, &Options::on(Preset::Slide)).svg;
        for svg in steps(&report).iter().chain([&slide]) {
            assert!(smallest_text(svg) >= 16, "{name}: {} px", smallest_text(svg));
        }
    }
}

#[test]
fn the_slide_of_a_ring_is_the_ring() {
    for name in ["shard-ring-join", "shard-chord-finger-routing"] {
        let mut report = report(name);
        let slide = render(&report, &Options::on(Preset::Slide)).svg;
        assert!(slide.contains("scale(1.4)") && !slide.contains("fig-lane-"), "{name}");
        let smallest = values(&slide, "font-size").into_iter().map(thousandths).min().unwrap();
        assert!(smallest * 14 / 10 >= 16_000, "{name}: {smallest}");
        report.detail = Detail::Full;
        assert!(render(&report, &Options::on(Preset::Slide)).svg.contains("fig-lane-"), "{name}");
    }
}

#[test]
fn a_slide_has_no_message_of_a_later_step() {
    for name in ["split-brain", "paxos-hidden-choice"] {
        let report = report(name);
        let slides = steps(&report);
        let story = reports::Story::of(&report);
        let mut arrows = 0;
        // The last slide is the whole figure.
        for (svg, pair) in slides.iter().zip(story.steps.windows(2)) {
            let (step, next) = (&pair[0], &pair[1]);
            for sent in values(svg, "data-t") {
                let micros = next.at.nanos() / 1_000;
                assert!(thousandths(sent) < micros, "{name}: {sent} ms in step {}", step.number);
                arrows += 1;
            }
        }
        assert!(arrows > 0, "{name}");
    }
}

#[test]
fn a_slide_names_its_partition_but_no_later_outcome() {
    let slides = steps(&report("split-brain"));
    let has = |svg: &String, text: &str| {
        svg.split("</text>").any(|part| part.rsplit('>').next().unwrap().contains(text))
    };
    let split = slides.iter().find(|svg| has(svg, "PARTITION")).unwrap();
    for later in ["RequestVote", "heal", "unknown"] {
        assert!(!has(split, later) && has(slides.last().unwrap(), later), "{later}");
    }
}

#[test]
fn a_column_has_its_width_and_letters_of_at_least_8_points() {
    /// 8 pt in thousandths of a pixel.
    const SMALLEST: u64 = 10_667;
    for name in ["split-brain", "sen-partition-split-brain", "txn2-coordinator-crash-blocks-locks"]
    {
        let report = report(name);
        for width in [321, 566] {
            let svg = reports::figure::column(&report, width).svg;
            let drawn_width = values(&svg, "viewBox")[0].split(' ').nth(2).unwrap();
            assert_eq!(drawn_width, width.to_string(), "{name}");
            let sizes = values(&svg, "font-size");
            let smallest = sizes.into_iter().map(thousandths).min().unwrap();
            assert!(smallest >= SMALLEST, "{name}: {smallest}");
        }
    }
}

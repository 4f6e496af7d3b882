//! Page formats and densities.

use crate::svg::Px;

/// Rendering options.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// The page format.
    pub preset: Preset,
    /// A prefix of all ids, so that a page can contain several figures.
    pub id_prefix: String,
    /// The color theme.
    pub theme: Theme,
}

/// A color theme.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    /// Light or dark, as the reader's system prefers.
    #[default]
    Auto,
    /// Always light.
    Light,
    /// Always dark.
    Dark,
}

/// The content of a figure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Detail {
    /// What the story needs.
    #[default]
    Lesson,
    /// Also the list of invariants, disk writes, acknowledgments, retries and single operations.
    Full,
}

/// A page format.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Preset {
    /// 1120 wide, height free, captions in three columns.
    #[default]
    Figure,
    /// 900 wide, captions in two columns, for narrow pages.
    Readme,
    /// 1280 by 720, with one snapshot and the main captions; all captions are speaker notes.
    Slide,
    /// 1280 by 720, one picture for each step; the figure is the last one.
    Steps,
    /// Two runs: side by side, as a fork, or 1680 wide over one axis.
    Poster,
}

impl Default for Options {
    fn default() -> Self {
        Self { preset: Preset::Figure, id_prefix: "fig".to_owned(), theme: Theme::Auto }
    }
}

impl Options {
    /// The default options with this page format.
    pub fn on(preset: Preset) -> Self {
        Self { preset, ..Self::default() }
    }

    /// The same options with this theme.
    #[must_use]
    pub fn in_theme(self, theme: Theme) -> Self {
        Self { theme, ..self }
    }
}

/// The maximum number of arrows and operations, and the additional distance of lanes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Density {
    pub(super) arrows: usize,
    pub(super) ops: usize,
    pub(super) air: Px,
}

/// The size of a slide, in tenths of a pixel.
pub(super) const SLIDE: (Px, Px) = (12_800, 7_200);

/// The least size of text on a slide.
pub(super) const SLIDE_TEXT: Px = 170;
/// A higher slide is scaled down. Up to this height, its text keeps 16 px.
pub(super) const SLIDE_MAX: Px = SLIDE.1 * SLIDE_TEXT / 160;

const fn dense(arrows: usize, ops: usize, air: Px) -> Density {
    Density { arrows, ops, air }
}

impl Preset {
    pub(super) const fn width(self) -> Px {
        match self {
            Self::Figure => 11_200,
            Self::Readme => 9_000,
            Self::Slide | Self::Steps => SLIDE.0,
            Self::Poster => 16_800,
        }
    }

    pub(super) const fn is_slide(self) -> bool {
        matches!(self, Self::Slide | Self::Steps)
    }

    pub(super) const fn columns(self) -> usize {
        match self {
            Self::Figure | Self::Slide | Self::Steps | Self::Poster => 3,
            Self::Readme => 2,
        }
    }

    /// The densities, tried in this order until nothing overlaps.
    pub(super) const fn densities(self) -> &'static [Density] {
        const PAGE: [Density; 5] = [
            dense(46, 6, 0),
            dense(40, 6, 120),
            dense(28, 4, 120),
            dense(14, 3, 190),
            dense(4, 1, 260),
        ];
        const NARROW: [Density; 4] =
            [dense(36, 5, 0), dense(28, 4, 120), dense(14, 2, 140), dense(4, 1, 260)];
        const SLIDES: [Density; 10] = [
            dense(40, 4, -60),
            dense(36, 4, -120),
            dense(32, 3, -180),
            dense(28, 3, -120),
            dense(24, 3, -60),
            dense(20, 2, -60),
            dense(14, 2, 0),
            dense(10, 2, 60),
            dense(8, 1, 120),
            dense(5, 1, 120),
        ];
        match self {
            Self::Figure | Self::Poster => &PAGE,
            Self::Readme => &NARROW,
            Self::Slide | Self::Steps => &SLIDES,
        }
    }
}

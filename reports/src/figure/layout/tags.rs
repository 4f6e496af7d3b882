//! Text in a plot.

use sim_engine::EventId;

use crate::svg::{Font, Px, Rect, Token};

/// The alignment of text in its box.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Anchor {
    Start,
    Middle,
    End,
}

/// The mark that a label may cover.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Home {
    Free,
    Bar,
    Op,
    Band,
    Wall,
    Strip,
    /// The line of a timer or of a network fault.
    Rule,
}

/// A label, with or without a box.
#[derive(Clone, Debug)]
pub(crate) struct Tag {
    pub(crate) home: Home,
    pub(crate) rect: Rect,
    pub(crate) text: String,
    pub(crate) font: Font,
    pub(crate) ink: Token,
    pub(crate) ground: Option<Token>,
    pub(crate) edge: Option<Token>,
    pub(crate) anchor: Anchor,
    /// The first event that it names.
    pub(crate) event: Option<EventId>,
}

impl Tag {
    /// Text without a box, at the origin.
    pub(crate) fn new(text: impl Into<String>, font: Font, ink: Token) -> Self {
        let text = text.into();
        let rect = Rect::new(0, 0, font.width(&text) + 40, 150);
        let home = Home::Free;
        let anchor = Anchor::Middle;
        Self { home, rect, text, font, ink, ground: None, edge: None, anchor, event: None }
    }

    /// The same text in a box of this color.
    pub(crate) fn filled(self, ground: Token) -> Self {
        Self { rect: self.rect.grown(30, 10), ground: Some(ground), ..self }
    }

    /// The same text in a box with an outline.
    pub(crate) fn outlined(self) -> Self {
        Self { edge: Some(self.ink), ..self.filled(Token::Bg) }
    }

    /// The same text, which names an event.
    pub(crate) fn about(self, event: EventId) -> Self {
        Self { event: Some(event), ..self }
    }

    /// The same text, which may cover a mark of this kind.
    pub(crate) fn on(self, home: Home) -> Self {
        Self { home, ..self }
    }
}

/// Text in a small box.
pub(crate) fn pill(text: String, left: Px, mid_y: Px, font: Font) -> Tag {
    let tag = Tag::new(text, font, Token::Ink).filled(Token::Bg);
    Tag { rect: Rect { x: left, y: mid_y - 85, ..tag.rect }, ..tag }
}

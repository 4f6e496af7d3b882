//! The small pictures above the diagram.

use super::Pen;
use crate::svg::{Font, Token};

impl Pen<'_> {
    /// Draws each inset with its heading and a rule below it, with ids of its own.
    pub(super) fn insets(&mut self) {
        let layout = self.layout;
        for inset in &layout.insets {
            self.group(inset.id, "inset", &inset.heading);
            let inner = self.id(inset.id);
            let prefix = std::mem::replace(&mut self.prefix, inner);
            self.plot = &inset.plot;
            self.write(&inset.heading, (280, inset.top), (Font::TABLE, Token::Ink), "start");
            self.plot();
            (self.plot, self.prefix) = (&layout.plot, prefix);
            self.end_group();
            let y = inset.bottom + 100;
            self.line((280, y), (layout.width - 280, y), (Token::Grid, 10), "");
        }
    }
}

//! Draws a table of named values, with a column for each name and a line for each node.

use sim_engine::Tone;

use super::strokes::Stroke;
use super::{Pen, rect_element};
use crate::figure::distances::ROW_PITCH;
use crate::figure::layout::{RowCell, RowTable, Snapshot};
use crate::figure::tables::COLUMN_GAP;
use crate::svg::sketch::Point;
use crate::svg::{Font, Px, Rect, Token};

/// From the title of a table down to the baseline of its headings, its rule, and its first line.
const HEADINGS_DROP: Px = 300;
const RULE_DROP: Px = 380;
const LINES_DROP: Px = 420;
/// Between the names of the nodes and the first column.
const NAME_GAP: Px = 200;

const CELL_HEIGHT: Px = 200;
/// From the top of a cell to the baseline of its text.
const TEXT_DROP: Px = 143;
/// From the left edge of a cell to its content, without a box and with one.
const INDENT: Px = 20;
const INDENT_IN_BOX: Px = 80;

const HEADING: (Font, Token) = (Font::LEGEND, Token::Muted);
const NAME: (Font, Token) = (Font::new(125, 600), Token::Ink);
const ABSENCE: (Font, Token) = (Font::NOTE, Token::Fault);
const CHANGED: (Font, Token) = (Font::CELL, Token::Ink);
const UNCHANGED: (Font, Token) = (Font::NOTE, Token::Muted);

impl Pen<'_> {
    pub(super) fn rows(&mut self, shot: &Snapshot, table: &RowTable) {
        let first_column = shot.x + shot.name_width + NAME_GAP;

        let y = shot.y + HEADINGS_DROP;
        let mut x = first_column;
        self.write(table.corner, (shot.x, y), HEADING, "start");
        for (head, width) in table.heads.iter().zip(&table.widths) {
            self.write(head, (x + INDENT, y), HEADING, "start");
            x += width + COLUMN_GAP;
        }
        self.line((shot.x, shot.y + RULE_DROP), (x - COLUMN_GAP, shot.y + RULE_DROP), Stroke::LANE);

        for (line, index) in table.lines.iter().zip(0..) {
            let top = shot.y + LINES_DROP + ROW_PITCH * index;
            self.write(&line.name, (shot.x, top + TEXT_DROP), NAME, "start");

            let mut x = first_column;
            let Some(cells) = &line.cells else {
                self.write(line.absence, (x + INDENT, top + TEXT_DROP), ABSENCE, "start");
                continue;
            };
            for (cell, width) in cells.iter().zip(&table.widths) {
                self.value(cell, Rect::new(x, top, *width, CELL_HEIGHT));
                x += width + COLUMN_GAP;
            }
        }
    }

    /// Draws a cell as a bar, as plain text, or as text in a box with the color of its epoch.
    fn value(&mut self, cell: &RowCell, area: Rect) {
        let baseline = area.y + TEXT_DROP;
        match (cell.bar, cell.tone) {
            (Some((kept, lost)), _) => self.count(&cell.text, kept, lost, (area.x, area.y)),
            (None, Tone::Plain) => {
                let style = if cell.is_changed { CHANGED } else { UNCHANGED };
                self.write(&cell.text, (area.x + INDENT, baseline), style, "start");
            }
            (None, Tone::Settled(epoch) | Tone::Open(epoch)) => {
                self.cell_box(area, epoch, matches!(cell.tone, Tone::Settled(_)));
                let style = (Font::CELL, Token::of_epoch(epoch));
                self.write(&cell.text, (area.x + INDENT_IN_BOX, baseline), style, "start");
            }
        }
    }

    /// Draws a number of keys as a solid bar, followed by a dashed outline for the lost ones.
    fn count(&mut self, text: &str, kept: Px, lost: Px, (x, y): Point) {
        const BAR_DROP: Px = 30;
        const BAR_HEIGHT: Px = 140;
        const OUTLINE: Px = 12;
        const TEXT_GAP: Px = 70;

        let bar = Rect::new(x + INDENT, y + BAR_DROP, kept, BAR_HEIGHT);
        self.svg.put(&rect_element(bar).fill(Token::Muted));
        if lost > 0 {
            let part = rect_element(Rect { x: bar.right(), w: lost, ..bar }).fill(Token::Bg);
            self.svg.put(&part.stroke(Token::Fault, OUTLINE).attr("stroke-dasharray", "4 2.5"));
        }

        let style = (Font::CELL, if lost > 0 { Token::Fault } else { Token::Ink });
        self.write(text, (bar.right() + lost + TEXT_GAP, y + TEXT_DROP), style, "start");
    }
}

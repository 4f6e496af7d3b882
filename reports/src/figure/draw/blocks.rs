//! The blocks below the plot: snapshots, captions, legend, footer.

use super::{MONO, Pen, rect_element, text_element};
use crate::figure::layout::{
    Arrow, BarStyle, EntryState, Footer, Head, LegendItem, LegendMark, Line, Shape, Snapshot,
    SnapshotCell, Vote, mark_width,
};
use crate::figure::tables::{CELL_GAP, SIGN};
use crate::svg::{Font, Px, Rect, Segment, Token, count_px};

const CELL_HEIGHT: Px = 200;

impl Pen<'_> {
    pub(super) fn blocks(&mut self) {
        let layout = self.layout;
        for shot in &layout.snapshots {
            self.table(shot);
        }
        for y in &layout.rules {
            self.line((280, *y), (layout.width - 280, *y), (Token::Grid, 10), "");
        }
        for caption in &layout.captions {
            self.disc((caption.x + 105, caption.y - caption.font.size * 35 / 100), caption.number);
            for (line, n) in caption.lines.iter().zip(0..) {
                let at = (caption.x + 290, caption.y + caption.font.leading() * n);
                self.write(line, at, (caption.font, Token::Ink), "start");
            }
        }
        for item in &layout.legend {
            self.legend(item);
        }
        self.footer(&layout.footer);
    }

    fn table(&mut self, shot: &Snapshot) {
        let title = format!("{}: {}", shot.title, shot.sentence.join(" "));
        self.group(&format!("snapshot-{}", shot.letter), "snapshot", &title);
        let x = shot.x;
        let y = shot.y;
        self.ring((x + 110, y), shot.letter);
        self.write(&shot.title, (x + 300, y + 48), (Font::TABLE, Token::Ink), "start");
        if let Some(table) = &shot.table {
            self.rows(shot, table);
        }
        self.logs(shot);
        let lines = shot.table.as_ref().map_or(shot.rows.len(), |table| table.lines.len());
        let below = y + 400 + 250 * count_px(lines);
        for (line, n) in shot.sentence.iter().zip(0..) {
            let at = (x, below + 180 + 170 * n);
            self.write(line, at, (Font::NOTE, Token::Muted), "start");
        }
        self.end_group();
    }

    /// Draws the indices, and a row for each log.
    fn logs(&mut self, shot: &Snapshot) {
        let names = shot.x + shot.name_width;
        let mut lefts = vec![names + 100];
        for (head, width) in &shot.columns {
            let left = lefts[lefts.len() - 1];
            self.write(
                head,
                (left + width / 2, shot.y + 310),
                (Font::KIND, Token::Muted),
                "middle",
            );
            lefts.push(left + width + CELL_GAP);
        }
        if !shot.columns.is_empty() {
            self.write(shot.position, (names, shot.y + 310), (Font::KIND, Token::Muted), "end");
        }
        for (row, n) in shot.rows.iter().zip(0..) {
            let top = shot.y + 380 + 250 * n;
            self.write(&row.name, (names, top + 143), (Font::OP, Token::Ink), "end");
            for ((cell, left), (_, width)) in row.cells.iter().zip(&lefts).zip(&shot.columns) {
                self.cell(cell, Rect::new(*left, top, *width, CELL_HEIGHT));
            }
            if let Some(left) = row.commit_line.and_then(|column| lefts.get(column)) {
                self.commit_line((left - CELL_GAP / 2, top + CELL_HEIGHT / 2));
            }
            let note =
                if row.is_loss { (Font::PILL, Token::Fault) } else { (Font::AXIS, Token::Muted) };
            self.write(&row.note, (lefts[row.cells.len()] + 20, top + 143), note, "start");
        }
    }

    fn commit_line(&mut self, (x, y): (Px, Px)) {
        self.line((x, y - 120), (x, y + 120), (Token::Ink, 26), "");
    }

    fn cell(&mut self, cell: &SnapshotCell, rect: Rect) {
        let y = rect.y + 143;
        match cell {
            SnapshotCell::Missing => {}
            SnapshotCell::InSnapshot => {
                let shape = rect_element(rect).attr("rx", "2.5").fill(Token::Neutral);
                self.svg.put(&shape.stroke(Token::Muted, 10));
                self.write("snapshot", (rect.mid_x(), y), (SIGN, Token::Muted), "middle");
            }
            SnapshotCell::Gap => {
                self.write("…", (rect.mid_x(), y), (Font::CELL, Token::Muted), "middle");
            }
            SnapshotCell::Entry { value, epoch, sign, committed, .. } => {
                let hue = Token::of_epoch(*epoch);
                self.cell_box(rect, *epoch, *committed);
                self.write(value, (rect.x + 60, y), (Font::CELL, hue), "start");
                self.write(sign, (rect.right() - 60, y), (SIGN, hue), "end");
            }
        }
    }

    pub(super) fn cell_box(&mut self, rect: Rect, epoch: u64, committed: bool) {
        let hue = Token::of_epoch(epoch);
        let tint = Token::tint_of_epoch(epoch);
        let shape = rect_element(rect).attr("rx", "2.5");
        let shape = if committed {
            shape.fill(tint).stroke(hue, 15)
        } else {
            shape.fill(Token::Bg).stroke(hue, 15).attr("stroke-dasharray", "4 2.5")
        };
        self.svg.put(&shape);
    }

    fn legend(&mut self, item: &LegendItem) {
        let x = item.x;
        let y = item.y - 45;
        match &item.mark {
            LegendMark::Bar(style) => self.role((x, y), *style, 0),
            LegendMark::Role(style, epoch) => self.role((x, y), *style, *epoch),
            LegendMark::Hues(epochs) => {
                for (epoch, n) in epochs.iter().zip(0..) {
                    let rect = Rect::new(x + 170 * n, y - 80, 160, 160);
                    self.svg.put(&rect_element(rect).attr("rx", "2").fill(Token::of_epoch(*epoch)));
                }
            }
            LegendMark::Outage => {
                let shape = rect_element(Rect::new(x, y - 75, 300, 150)).attr("rx", "2.5");
                self.svg.put(&shape.fill(Token::FaultTint).stroke(Token::Fault, 10));
            }
            LegendMark::CommitLine => self.commit_line((x + 100, y)),
            LegendMark::Delivered => self.sample((x, y), Line::Solid, Head::Filled),
            LegendMark::Exchange => self.sample((x, y), Line::Solid, Head::Both),
            LegendMark::InFlight => self.sample((x, y), Line::Solid, Head::Hollow),
            LegendMark::Duplicate => {
                self.sample((x, y), Line::Solid, Head::Hollow);
                let font = (Font::new(110, 600), Token::Muted);
                self.write("×2", (x + 160, y - 40), font, "middle");
            }
            LegendMark::Dropped => {
                self.sample((x, y), Line::Dashed, Head::Cross);
                self.cross((x + 280, y));
            }
            LegendMark::Timer => self.hourglass((x + 60, y)),
            LegendMark::Majority => self.diamond((x + 60, y), Token::Muted),
            LegendMark::Ballot => self.vote((x, y), "1", Vote::Counted, Token::Muted),
            LegendMark::Down => self.fault_fill(Rect::new(x, y - 80, 300, 160)),
            LegendMark::Committed => {
                self.cell_box(Rect::new(x, y - 80, 220, 160), 1, true);
                self.cell_box(Rect::new(x + 240, y - 80, 220, 160), 1, false);
            }
            LegendMark::SolidCell => self.cell_box(Rect::new(x, y - 80, 220, 160), 1, true),
            LegendMark::DashedCell => self.cell_box(Rect::new(x, y - 80, 220, 160), 1, false),
            LegendMark::Removed => {
                self.shape(&Shape::Entry(Rect::new(x, y - 80, 220, 160), 0, EntryState::Removed));
            }
            &LegendMark::Reply(epoch, is_newest) => {
                self.shape(&Shape::Reply { at: (x + 80, y), epoch, is_newest });
            }
            LegendMark::Slow => self.sample((x, y), Line::Slow, Head::Filled),
            LegendMark::Stored => self.cylinder((x + 60, y), Token::Muted, ""),
            LegendMark::NotSynced => self.cylinder((x + 60, y), Token::Fault, "2.5 2"),
            LegendMark::Nothing => {}
            LegendMark::Paused => self.pause((x + 60, y)),
            LegendMark::NodeFault => self.line((x, y), (x + 300, y), (Token::Fault, 14), "1.5 3"),
            LegendMark::Waits => self.line((x, y), (x + 300, y), (Token::Warn, 18), "1.8 5"),
            LegendMark::Chain => {
                self.marker(&Segment::new((x + 40, y), (x + 260, y)));
            }
            LegendMark::Compressed => {
                for shift in [0, 60] {
                    let from = (x + shift, y + 60);
                    let to = (x + shift + 60, y - 60);
                    self.line(from, to, (Token::Muted, 13), "");
                }
            }
        }
        let at = (item.x + mark_width(&item.mark) + 60, item.y);
        self.write(&item.words, at, (Font::LEGEND, Token::Muted), "start");
    }

    fn role(&mut self, (x, y): (Px, Px), style: BarStyle, epoch: u64) {
        let half = style.half().min(90);
        self.bar_shape(Rect::new(x, y - half, 300, 2 * half), style, epoch);
    }

    fn sample(&mut self, (x, y): (Px, Px), style: Line, head: Head) {
        let end = if head == Head::Cross { x + 280 } else { x + 330 };
        let line = Segment::new((x + 26, y), (end, y));
        self.arrow_shape(&Arrow {
            id: String::new(),
            messages: Vec::new(),
            line,
            style,
            head,
            token: Token::Muted,
            data: Vec::new(),
            title: String::new(),
        });
    }

    fn footer(&mut self, footer: &Footer) {
        let Some(rect) = footer.rect else { return };
        let ground = if footer.is_violated { Token::FaultTint } else { Token::Surf };
        self.svg.put(&rect_element(rect).attr("rx", "4").fill(ground));
        let mut y = rect.y + 190;
        let mut ink = Token::Ink;
        for (sign, line) in &footer.lines {
            let token = match sign {
                '✓' => Token::Good,
                '✕' => Token::Fault,
                _ => Token::Muted,
            };
            if !sign.is_whitespace() {
                let font = Font::new(125, 700);
                self.write(&sign.to_string(), (rect.x + 130, y), (font, token), "start");
                // Invariants that were not exercised are less prominent.
                ink = if token == Token::Muted { Token::Muted } else { Token::Ink };
            }
            self.write(line, (rect.x + 290, y), (Font::FOOTER, ink), "start");
            y += 180;
        }
        let y = if footer.command_below || footer.lines.is_empty() { y } else { y - 180 };
        let (x, anchor) = if footer.command_below {
            (rect.x + 290, "start")
        } else {
            (rect.right() - 120, "end")
        };
        let command = text_element((x, y), Font::new(120, 400), Token::Muted, anchor);
        self.svg.text(&command.attr("font-family", MONO), &footer.command);
    }
}

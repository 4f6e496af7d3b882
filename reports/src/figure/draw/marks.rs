//! Small marks: timers, diamonds, discs, violations, the lines of snapshots.

use super::{Pen, rect_element};
use crate::figure::layout::{Ballot, Plot, Vote};
use crate::sort::Sort;
use crate::svg::{Element, Font, Px, Rect, Token, path};

/// The parts of a vertical line that cross no label.
fn around_words(plot: &Plot, x: Px, (top, bottom): (Px, Px)) -> Vec<(Px, Px)> {
    let words = plot.tags.iter().map(|tag| tag.rect.grown(20, 0)).chain(plot.axis.gap_labels());
    let words = words.filter(|rect| rect.x <= x && x <= rect.right());
    let mut taken: Vec<(Px, Px)> = words.map(|rect| (rect.y, rect.bottom())).collect();
    taken.order();
    let mut parts = Vec::new();
    let mut from = top;
    for (upper, lower) in taken {
        if upper > from {
            parts.push((from, upper.min(bottom)));
        }
        from = from.max(lower);
    }
    if from < bottom {
        parts.push((from, bottom));
    }
    parts
}

impl Pen<'_> {
    pub(super) fn timers(&mut self) {
        for timer in &self.plot.timers {
            self.group(&timer.id, "timer", &timer.title);
            let from = timer.from;
            let to = timer.to;
            let y = timer.y;
            self.line((from, y), (to, y), (Token::Muted, 14), "1.5 3");
            if !timer.is_cut {
                self.line((from, y - 40), (from, y + 40), (Token::Muted, 14), "");
            }
            self.hourglass((to, y));
            self.end_group();
        }
    }

    /// The mark of a fired timer.
    pub(super) fn hourglass(&mut self, (x, y): (Px, Px)) {
        let points = [(x - 40, y - 50), (x + 40, y - 50), (x - 40, y + 50), (x + 40, y + 50)];
        let shape = Element::new("path").attr("d", &path(&points, true));
        let shape = shape.fill(Token::Bg).stroke(Token::Muted, 14);
        self.svg.put(&shape.attr("stroke-linejoin", "round"));
    }

    pub(super) fn diamonds(&mut self) {
        for diamond in &self.plot.diamonds {
            let title = diamond.title.clone();
            self.group(&format!("majority-{}-{}", diamond.x, diamond.y), "majority", &title);
            self.diamond((diamond.x, diamond.y), diamond.token);
            self.end_group();
        }
    }

    /// The mark of a completed majority.
    pub(super) fn diamond(&mut self, (x, y): (Px, Px), token: Token) {
        let points = [(x, y - 70), (x + 60, y), (x, y + 70), (x - 60, y)];
        let shape = Element::new("path").attr("d", &path(&points, true));
        self.svg.put(&shape.fill(Token::Bg).stroke(token, 14));
    }

    pub(super) fn ballots(&mut self) {
        for ballot in &self.plot.ballots {
            let rect = ballot.rect();
            self.group(&format!("ballot-{}-{}", rect.x, rect.y), "ballot", &ballot.words);
            self.svg.put(&rect_element(rect).attr("rx", "2").fill(Token::Bg));
            let mut x = rect.x + 15;
            let y = rect.mid_y();
            for (name, vote) in &ballot.boxes {
                self.vote((x, y), name, *vote, ballot.token);
                x += Ballot::PITCH;
            }
            self.write(&ballot.words, (x + 20, y + 43), (Font::LABEL, ballot.token), "start");
            self.end_group();
        }
    }

    /// The box of a voter.
    pub(super) fn vote(&mut self, (x, y): (Px, Px), name: &str, vote: Vote, token: Token) {
        let shape = rect_element(Rect::new(x, y - 72, 145, 145)).attr("rx", "2");
        let empty = shape.clone().fill(Token::Bg).stroke(Token::Muted, 10);
        let (shape, ink) = match vote {
            Vote::Counted => (shape.fill(token).stroke(token, 10), Token::Onfill),
            Vote::Missing => (empty, Token::Muted),
            Vote::Absent => (empty.attr("stroke-dasharray", "2 2"), Token::Muted),
        };
        self.svg.put(&shape);
        self.write(name, (x + 72, y + 41), (Font::PILL, ink), "middle");
    }

    pub(super) fn violations(&mut self) {
        for violation in &self.plot.violations {
            self.group(&violation.id, "violation", &violation.title);
            let x = violation.x;
            let y = violation.culprit;
            if violation.has_line {
                for (from, to) in around_words(self.plot, x, (violation.top, violation.bottom)) {
                    self.line((x, from), (x, to), (Token::Fault, 16), "");
                }
            }
            let points = [(x, y - 160), (x + 150, y + 100), (x - 150, y + 100)];
            let shape = Element::new("path").attr("d", &path(&points, true));
            let shape = shape.fill(Token::Fault).stroke(Token::Bg, 20);
            self.svg.put(&shape.attr("stroke-linejoin", "round"));
            self.write("!", (x, y + 75), (Font::new(180, 700), Token::Onfill), "middle");
            self.end_group();
        }
    }

    pub(super) fn snapshot_lines(&mut self) {
        for shot in &self.plot.snapshot_lines {
            let x = shot.line.x1;
            let ink = (Token::Ink, 10);
            for (from, to) in around_words(self.plot, x, (shot.line.y1, shot.line.y2)) {
                self.line((x, from), (x, to), ink, "1 3.5");
            }
            self.ring(shot.ring, shot.letter);
        }
    }

    /// The mark of a snapshot.
    pub(super) fn ring(&mut self, (x, y): (Px, Px), letter: char) {
        let ring = Element::new("circle").px("cx", x).px("cy", y).px("r", 100);
        self.svg.put(&ring.fill(Token::Bg).stroke(Token::Ink, 15));
        let font = Font::new(120, 700);
        self.write(&letter.to_string(), (x, y + font.scaled(43)), (font, Token::Ink), "middle");
    }

    pub(super) fn discs(&mut self) {
        for disc in &self.plot.discs {
            self.group(&format!("step-{}", disc.number), "step", &disc.title);
            let halo = Element::new("circle").px("cx", disc.x).px("cy", disc.y).px("r", 115);
            self.svg.put(&halo.fill(Token::Bg));
            self.disc((disc.x, disc.y), disc.number);
            self.end_group();
        }
    }

    /// The number of a step.
    pub(super) fn disc(&mut self, (x, y): (Px, Px), number: usize) {
        let disc = Element::new("circle").px("cx", x).px("cy", y).px("r", 95);
        self.svg.put(&disc.fill(Token::Ink));
        self.write(
            &number.to_string(),
            (x, y + Font::DISC.scaled(43)),
            (Font::DISC, Token::Bg),
            "middle",
        );
    }
}

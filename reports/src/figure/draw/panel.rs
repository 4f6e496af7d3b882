//! A plot with the coordinates of its times and nodes, from which the player places its marks.

use super::Pen;
use crate::svg::{Element, px};

impl Pen<'_> {
    /// Draws the plot in a group of the class `panel`.
    pub(super) fn panel(&mut self) {
        let axis = &self.plot.axis;
        let lanes = &self.plot.lanes;
        if axis.knots.is_empty() {
            return self.plot();
        }
        let times = axis.knots.iter().map(|(nanos, x)| format!("{nanos}:{}", px(*x)));
        let lanes = lanes.iter().map(|lane| format!("{}:{}", lane.node.index(), px(lane.y)));
        let panel = Element::new("g")
            .attr("class", "panel")
            .attr("data-times", &times.collect::<Vec<_>>().join(" "))
            .attr("data-lanes", &lanes.collect::<Vec<_>>().join(" "))
            .px("data-top", axis.y)
            .px("data-bottom", axis.grid.1);
        self.svg.open(&panel);
        self.plot();
        self.svg.close("g");
    }
}

//! Streams of operations: one combed box with their number and outcome.

use sim_engine::Operation;

use crate::figure::choose::streams::{Outcome, server_of};
use crate::figure::layout::{Canvas, Home, OP_HALF, OpBox, OpEnd, Tag, pill};
use crate::story::{Op, Scene, words};
use crate::svg::{Font, Rect, Token};

/// Places the streams, each with the longest label that fits.
pub(super) fn place_streams(canvas: &mut Canvas<'_, '_>) {
    let (scene, chosen) = (canvas.scene, canvas.chosen);
    for stream in &chosen.streams {
        let ops = stream.ops.iter().map(|i| &scene.ops[*i]);
        let ops: Vec<&Op<'_>> = ops.filter(|op| chosen.shows(op.from)).collect();
        let Some((last, y)) = ops.last().zip(canvas.lanes.y(stream.client)) else { continue };
        let from = canvas.axis.x(ops[0].from);
        let to = canvas.axis.x(last.end.map_or(chosen.to, |(at, ..)| at));
        let rect = Rect::new(from, y - OP_HALF, (to - from).max(10), 2 * OP_HALF);
        let (end, ink) = match stream.outcome {
            Outcome::Ok => (OpEnd::Ok, Token::Good),
            Outcome::Lost | Outcome::Failed(_) => (OpEnd::Failed, Token::Fault),
            Outcome::Unknown => (OpEnd::Unknown, Token::Warn),
        };
        let labels = labels(scene, &ops, stream.outcome);
        let name = words::name(&scene.trace.node_list, stream.client);
        let (id, title) =
            (format!("op-{name}-{}", ops[0].id.0 + 1), format!("{name}: {}", labels[0]));
        canvas.layout.ops.push(OpBox {
            id,
            rect,
            end,
            is_stream: ops.len() > 1,
            waits: None,
            title,
        });
        canvas.obstacles.boxes.push(rect);
        let mut tags = labels.into_iter().map(|text| pill(text, 0, y, Font::LABEL));
        if let Some(tag) = tags.find(|tag| tag.rect.w + 40 <= rect.w) {
            let rect = Rect { x: rect.mid_x() - tag.rect.w / 2, ..tag.rect };
            canvas.put_tag(Tag { home: Home::Op, rect, ink, ground: Some(Token::Neutral), ..tag });
        }
    }
}

/// The labels of a stream, from long to short.
fn labels(scene: &Scene<'_>, ops: &[&Op<'_>], outcome: Outcome) -> [String; 3] {
    let n = ops.len();
    let what = match ops {
        [op] => op.operation.to_string(),
        _ if ops.iter().all(|op| matches!(op.operation, Operation::Write { .. })) => {
            format!("{n} writes")
        }
        _ => format!("{n} operations"),
    };
    let server = server_of(scene, ops[0])
        .filter(|id| ops.iter().all(|op| server_of(scene, op) == Some(*id)));
    let by = server
        .map_or_else(String::new, |id| format!(" by {}", words::name(&scene.trace.node_list, id)));
    let (long, sign) = match outcome {
        Outcome::Ok => (format!("{what} ✓ acknowledged{by}"), "✓"),
        Outcome::Lost => (format!("{what} acknowledged{by}, and lost"), "lost"),
        Outcome::Failed(why) => (format!("{what} ✕ {why}"), "✕"),
        Outcome::Unknown => (format!("{what}: outcome unknown"), "?"),
    };
    [long, format!("{what} {sign}"), format!("{n} {sign}")]
}

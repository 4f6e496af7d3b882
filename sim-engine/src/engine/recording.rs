//! Adds events to the trace. Methods with closures would be compiled for each call and protocol.

/// Records an event. `$what` is evaluated only if recording is on.
macro_rules! record {
    ($simulation:ident, $id:expr, $node:expr, $cause:expr, $what:expr $(,)?) => {
        if $simulation.sink.is_on() {
            let what = $what;
            $simulation.sink.push($crate::trace::TraceEvent {
                id: $id,
                at: $simulation.now,
                node: $node.into(),
                cause: $cause,
                what,
            });
        }
    };
}

/// Records what the event that was just recorded means.
macro_rules! declare {
    ($simulation:ident, $id:expr, $meanings:expr $(,)?) => {
        if $simulation.sink.is_on() {
            let meanings = $meanings;
            $simulation.sink.declare($id, meanings);
        }
    };
}

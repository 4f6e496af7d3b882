//! What a master or a RegionServer uses in one step, and its client of HDFS.

use std::collections::VecDeque;

use sim_engine::Duration;

use crate::hbase::facts::Fact;
use crate::hbase::message::{Call, Invocation, Message, Return};
use crate::hbase::roles::HDFS;
use crate::hbase::state::{Contents, Edit, Region, ServerName};
use crate::hbase::timers::{Alarm, Timer};
use crate::hbase::{Cx, Event, Out};
use crate::kit::of_kind;
use crate::znodes::{News, Znodes};

pub(super) const RESEND: Timer = Timer::Hbase(Alarm::Dfs);

/// What a step begins with.
pub(super) enum Input {
    Event(Event),
    Zookeeper(News),
    Returned(Call, Return),
}

pub(super) struct Turn<'t, 'c> {
    pub(super) cx: &'t Cx<'c>,
    pub(super) out: &'t mut Out,
    pub(super) dfs: &'t mut Dfs,
    pub(super) znodes: &'t mut Znodes,
}

impl Turn<'_, '_> {
    pub(super) fn set_timer(&mut self, alarm: Alarm, after: Duration) {
        self.out.set_timer(Timer::Hbase(alarm), after);
    }

    /// Applies recovered edits. They are flushed before any new edit is logged, so that the next
    /// recovery needs only the WAL of this server.
    pub(super) fn replay(&mut self, region: Region, contents: &mut Contents, edits: Vec<Edit>) {
        for edit in &edits {
            contents.apply(edit);
        }
        if !edits.is_empty() {
            self.dfs.call(Call::Flush { region, edits });
        }
    }
}

/// The calls of one server to HDFS: one at a time, in order, repeated until they are answered.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct Dfs {
    pub(super) caller: ServerName,
    queue: VecDeque<Call>,
    /// Set while the first call is under way.
    serial: Option<u64>,
    /// Set by the first call, which creates the first WAL file.
    has_wal: bool,
}

impl Dfs {
    pub(super) fn new(caller: ServerName) -> Self {
        Self { caller, ..Self::default() }
    }

    pub(super) fn call(&mut self, call: Call) {
        self.queue.push_back(call);
    }

    /// Edits that wait for HDFS share one append.
    pub(super) fn append(&mut self, edit: Edit) {
        let is_last_sent = self.serial.is_some() && self.queue.len() == 1;
        match self.queue.back_mut() {
            Some(Call::Append(edits)) if !is_last_sent => edits.push(edit),
            _ => self.call(Call::Append(vec![edit])),
        }
    }

    pub(super) fn roll(&mut self) {
        if !self.queue.contains(&Call::CreateWal) {
            self.call(Call::CreateWal);
        }
    }

    /// Sends the next call unless one is under way.
    pub(super) fn flush(&mut self, cx: &mut Cx<'_>, out: &mut Out) {
        if self.serial.is_none() && !self.queue.is_empty() {
            self.serial = Some(cx.nonce());
            self.send(cx, out);
        }
    }

    pub(super) fn send(&self, cx: &Cx<'_>, out: &mut Out) {
        let (Some(serial), Some(call)) = (self.serial, self.queue.front()) else { return };
        let hdfs = of_kind(cx.node_list(), HDFS).next().expect("the nodes are checked");
        let invocation = Invocation { caller: self.caller, serial, call: call.clone() };
        out.send(hdfs, Message::Call(invocation));
        out.set_timer(RESEND, cx.config().resend_interval);
    }

    pub(super) fn on_return(
        &mut self,
        serial: u64,
        result: Return,
        out: &mut Out,
    ) -> Option<Input> {
        // A supervisor would start the server again and again; here the call is repeated.
        if result == Return::Failed && !self.has_wal {
            return None;
        }
        self.serial.take_if(|own| *own == serial)?;
        out.cancel_timer(RESEND);
        self.has_wal = true;
        // `AsyncFSWAL.syncFailed`: a failed DataNode looks the same, so the edits get a new file.
        let uses_wal = matches!(self.queue.front(), Some(Call::Append(_) | Call::Flush { .. }));
        let has_failed = result == Return::Failed;
        if uses_wal && (has_failed || result == Return::Refused) {
            out.emit_now(if has_failed { Fact::AppendFailed } else { Fact::AppendRefused });
            self.queue.push_front(Call::CreateWal);
            return None;
        }
        Some(Input::Returned(self.queue.pop_front()?, result))
    }
}

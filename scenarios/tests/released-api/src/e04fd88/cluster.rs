//! A user's server in `partitura::cluster`.

use std::ops::RangeInclusive;
use std::path::PathBuf;
use std::time::Duration;

use partitura::Test;
use partitura::cluster::{Cluster, Context, Key, Operation, Reply, Request, Server, TestError};

/// Implements only what is required.
pub struct Least;

impl Server for Least {
    type Message = ();
    type Record = ();

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        cx.redirect(request.id);
    }
}

/// Implements everything. It is neither `Clone`, `Debug` nor `Send`.
#[expect(clippy::disallowed_types, reason = "the field makes the server not `Send`")]
pub struct Store {
    pub records: std::rc::Rc<Vec<(Key, i64)>>,
}

impl Server for Store {
    type Message = String;
    type Record = (Key, i64);

    const TICK: Duration = Duration::from_millis(5);
    const IS_ORDERED: bool = true;

    fn boot(cx: &mut Context<Self>, disk: Vec<(Key, i64)>) -> Self {
        let _: (u64, RangeInclusive<u64>, Duration) = (cx.id(), cx.servers(), cx.now());
        let _: (u64, bool) = (cx.random(3), cx.is_mutant("reply-early"));
        Self { records: disk.into() }
    }

    fn on_message(&mut self, cx: &mut Context<Self>, from: u64, message: String) {
        cx.note(message.as_str());
        cx.note(message.clone());
        cx.send(from, message);
    }

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        let Request { id, operation, .. } = request;
        match operation {
            Operation::Write { key, value } => {
                cx.write((key, value));
                cx.sync();
                cx.reply(id, Reply::Done);
            }
            Operation::Read { .. } => cx.reply(id, Reply::Value(None)),
            _ => cx.refuse(id),
        }
    }

    fn on_tick(&mut self, _: &mut Context<Self>) {}

    fn on_connected(&mut self, _: &mut Context<Self>, _: u64) {}

    fn leads(&self) -> Option<u64> {
        Some(1)
    }

    fn label(message: &String) -> String {
        message.clone()
    }

    fn torn(record: &(Key, i64), random: u64) -> Option<(Key, i64)> {
        (random > 0).then_some(*record)
    }
}

pub const LEAST: Cluster<Least> = Cluster::new(1);

pub fn test(explored: &Test) -> Result<(), TestError> {
    let mut longest = 0;
    let cluster: Cluster<Store> = Cluster::new(3)
        .invariant("records-stay", move |servers: &[&Store]| {
            longest = servers.iter().map(|server| server.records.len()).fold(longest, usize::max);
            assert!(longest < 1_000);
        })
        .seeds(0..10)
        .set("duration=2s")
        .mutant("reply-early")
        .out(PathBuf::from("out"));
    cluster.run()?;
    cluster.explore(1)?;
    cluster.regressions("failures")?;
    cluster.accept("failures/a.json")?;
    explored.explore(2)
}

//! What `partitura::cluster` has gained: operations, models, roles, actions and checks of a world.

use std::ops::RangeInclusive;
use std::time::Duration;

use partitura::cluster::{
    Call, Cluster, Context, Crash, Draw, Reply, Request, Server, TestError, World,
};

/// Implements only what is required. It has no clients.
pub struct Least;

impl Server for Least {
    type Message = ();
    type Record = ();

    fn boot(_: &mut Context<Self>, _: Vec<()>) -> Self {
        Self
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}
}

/// Implements each new method.
pub struct Account {
    pub balance: i64,
}

impl Server for Account {
    type Message = ();
    type Record = i64;

    fn boot(cx: &mut Context<Self>, disk: Vec<i64>) -> Self {
        let _: (&'static str, Vec<u64>) = (cx.role(), cx.servers_with("voter"));
        let crash: Option<Crash> = cx.last_crash();
        let _: bool = [Some(Crash::Machine), Some(Crash::Process)].contains(&crash);
        cx.wake_at(Duration::from_millis(5));
        Self { balance: disk.iter().sum() }
    }

    fn on_message(&mut self, _: &mut Context<Self>, _: u64, (): ()) {}

    fn on_request(&mut self, cx: &mut Context<Self>, request: Request) {
        let call: Call = request.call();
        cx.write(call.argument::<i64>(0));
        cx.start_sync(request.id);
    }

    fn on_action(&mut self, cx: &mut Context<Self>, action: Call) {
        let name: &str = action.name();
        cx.note(format!("{name}: {action}, {action:?}"));
    }

    fn on_wake(&mut self, cx: &mut Context<Self>) {
        cx.delete(|record: &i64| *record == 0);
    }

    fn on_synced(&mut self, cx: &mut Context<Self>, token: u64) {
        cx.reply(token, Reply::Done);
    }

    fn record_label(record: &i64) -> String {
        record.to_string()
    }

    fn state(&self) -> Vec<(&'static str, String)> {
        vec![("balance", self.balance.to_string())]
    }
}

pub fn arguments(draw: &mut Draw) -> String {
    let (below, server, unique): (u64, u64, i64) = (draw.below(3), draw.server(), draw.unique());
    format!("{below} {server} {unique}")
}

pub fn check(world: &World<'_, Account>) {
    let _: (Duration, RangeInclusive<u64>) = (world.now(), world.ids());
    let _: Option<(u64, &Account)> = world.up().next();
    let _: (Option<&Account>, bool) = (world.server(1), world.is_down(1));
    let _: (&'static str, Vec<&i64>) = (world.role(1), world.disk(1));
    let _: Vec<(Call, &Reply)> = world.replies();
}

pub fn test() -> Result<(), TestError> {
    Cluster::<Least>::new(1).clients(0_u16).run()?;
    let mut latest = Duration::ZERO;
    Cluster::<Account>::new(3)
        .role("voter", 1..=3)
        .operation("deposit", arguments)
        .action("compact", |_| "")
        .model(0_i64, |balance: &mut i64, call: Call| {
            *balance += call.argument::<i64>(0);
            Some(Reply::Done)
        })
        .after_each_step("time-advances", move |world| {
            assert!(world.now() >= latest);
            latest = world.now();
        })
        .after_faults("recovers", check)
        .at_end("agrees", check)
        .run()
}

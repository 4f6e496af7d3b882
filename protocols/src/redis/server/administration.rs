//! The commands of an administrator.

use std::fmt::Display;

use serde_json::{Map, Value as Json};
use sim_engine::{Duration, Key, LinkId};

use super::admission::Access;
use super::commands::NO_CLUSTER;
use super::failover::FAILING_OVER;
use super::{Caller, LinkState, Server};
use crate::redis::admin::{Admin, AdminLine, Order, Series};
use crate::redis::config::Overrides;
use crate::redis::facts::{Fact, with_reply};
use crate::redis::mutants::IGNORE_REPLICAOF;
use crate::redis::process::ProcessFact;
use crate::redis::roles::Port;
use crate::redis::spellings::REDIS;
use crate::redis::state::cluster::CommandLine;
use crate::redis::state::{Change, Command, Refusal, Reply, Value};
use crate::redis::{Cx, Out};

/// `None` if there is no reply now.
type Outcome = Result<Option<Reply>, Refusal>;

/// Stands for the end of a script that blocks the server without a limit.
const NEVER: Duration = Duration::secs(365 * 86_400);
const SAVING: Refusal = Refusal::Invalid("ERR Background save already in progress");
const REWRITING: Refusal = Refusal::Invalid("ERR Another child process is active (AOF?)");

/// The flags of a command. `None` if the server checks each of its parts, or never sees it.
fn access(admin: &Admin) -> Option<Access> {
    match admin {
        Admin::Replicaof { .. } | Admin::ReplicaofNoOne {} | Admin::Failover { .. } => {
            Some(Access::Stale)
        }
        Admin::KillReplicas {} | Admin::OutputBufferLimit { .. } | Admin::Shutdown { .. } => {
            Some(Access::Loading)
        }
        Admin::EndlessScript {} => Some(Access::Stale),
        Admin::Slow { command, .. } => Some(Access::of(&command.command)),
        Admin::Line(AdminLine { order, .. }) => Some(match order {
            Order::Save | Order::SaveInBackground => Access::Read,
            Order::AbortFailover | Order::ClusterInfo => Access::Stale,
            _ => Access::Loading,
        }),
        _ => None,
    }
}

impl Server {
    pub(super) fn on_admin(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) {
        let reply = self.administrate(cx, admin, out).unwrap_or_else(|why| Some(Reply::Error(why)));
        if let Some(reply) = reply {
            report(admin, &reply, out);
        }
    }

    fn administrate(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) -> Outcome {
        let drops_data = admin.exit().is_some_and(|exit| exit.saves == Some(false));
        let refusal = access(admin).and_then(|access| self.refusal(cx, access));
        if !drops_data && let Some(why) = refusal {
            return Err(why);
        }
        if access(admin).is_some() && self.postpone_admin(admin) {
            return Ok(None);
        }
        let find = |name: &str| cx.node_list().find(name).ok_or(Refusal::UnknownHost);
        match admin {
            Admin::Replicaof { .. } | Admin::ReplicaofNoOne {} if self.failover.is_some() => {
                return Err(FAILING_OVER);
            }
            Admin::Replicaof { master, rewrite } => {
                let master = find(master)?;
                let wanted = (master, cx.node_list().address(master));
                let is_same =
                    self.master.as_ref().is_some_and(|it| (it.node, it.address) == wanted);
                if !cx.mutant(IGNORE_REPLICAOF) {
                    self.follow(cx, master, out);
                }
                if *rewrite {
                    self.rewrite_config(out);
                }
                let same = || Reply::Text("OK Already connected to specified master".to_owned());
                return Ok(Some(if is_same { same() } else { Reply::Ok }));
            }
            Admin::Sentinel(_) | Admin::Reshard(_) => return Err(Refusal::UnknownCommand),
            Admin::ReplicaofNoOne {} => {
                self.promote(cx, out);
                return Ok(Some(Reply::Ok));
            }
            Admin::Failover { to, timeout, force } => {
                let target = to.as_deref().map(find).transpose()?;
                self.fail_over(cx, target, (*timeout, *force), out)?;
                return Ok(Some(Reply::Ok));
            }
            Admin::Run(command)
            | Admin::Cli(CommandLine { command, .. })
            | Admin::RunLine(CommandLine { command, .. }) => {
                return Ok(self.execute(cx, administrator(cx), command, out));
            }
            Admin::KillReplicas {} => {
                let replicas = i64::try_from(self.replicas.len()).unwrap_or(i64::MAX);
                self.drop_replicas(cx, out, |_| true);
                return Ok(Some(Reply::Number(replicas)));
            }
            Admin::OutputBufferLimit { limit } => {
                return self.configure(cx, &buffer_limits(limit), out);
            }
            Admin::Line(line) => return self.obey(cx, admin, &line.order, out),
            Admin::EndlessScript {} if cx.config().busy_reply_threshold == Duration::ZERO => {
                self.block(admin, NEVER, out);
                out.emit(ProcessFact::BlockedForever { command: admin.to_string() }.into());
            }
            Admin::EndlessScript {} => self.stall(admin, cx.config().busy_reply_threshold, out),
            Admin::Slow { takes, .. } => self.stall(admin, *takes, out),
            Admin::DeleteSnapshot {} => out.persist(&mut self.disk, Change::Rdb(None)),
            Admin::Shutdown { .. } => self.shut_down(cx, admin, out),
            Admin::Set(series) => self.write_series(cx, series, out, |_, _| None),
            Admin::Inspect { key } => self.inspect(cx, *key, out),
        }
        Ok(None)
    }

    fn obey(&mut self, cx: &mut Cx<'_>, admin: &Admin, order: &Order, out: &mut Out) -> Outcome {
        match order {
            Order::Configure(changes) => return self.configure(cx, changes, out),
            Order::ConfigureSentinel(_) => return Err(Refusal::UnknownCommand),
            Order::Save | Order::SaveInBackground if self.save.is_some() => return Err(SAVING),
            Order::SaveInBackground if self.is_rewriting => return Err(REWRITING),
            Order::SaveInBackground => {
                self.fork(cx, true, out);
                return Ok(Some(Reply::Text("Background saving started".to_owned())));
            }
            Order::AbortFailover if self.failover.is_none() => {
                return Err(Refusal::NoFailover("ERR No failover in progress."));
            }
            Order::AbortFailover => {
                self.abort_failover(cx, out);
                return Ok(Some(Reply::Ok));
            }
            Order::Pause(paused, length) => {
                self.pause_clients(cx, *paused, *length, out);
                return Ok(Some(Reply::Ok));
            }
            Order::Unpause => {
                self.unpause_clients(cx, out);
                return Ok(Some(Reply::Ok));
            }
            Order::Role => return Ok(Some(self.role(cx))),
            Order::ClusterInfo => return Err(NO_CLUSTER),
            Order::Save => self.block(admin, self.save_time(cx.config()), out),
            Order::Sleep(length) => self.stall(admin, *length, out),
            Order::ShutDown(_) => self.shut_down(cx, admin, out),
        }
        Ok(None)
    }

    /// Completes a command that has blocked the server.
    pub(in crate::redis) fn complete(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) {
        match admin {
            Admin::EndlessScript {} => self.is_busy = true,
            Admin::Slow { command, .. } => self.on_admin(cx, &admin.without_delay(command), out),
            Admin::Line(AdminLine { order: Order::Sleep(_), .. }) => report(admin, &Reply::Ok, out),
            _ => self.write_snapshot(admin, out),
        }
    }

    /// `CONFIG SET`. The settings apply from the next step on, and until a restart.
    fn configure(&mut self, cx: &Cx<'_>, changes: &Overrides, out: &mut Out) -> Outcome {
        let invalid = Refusal::Invalid("ERR CONFIG SET failed");
        // After a pause, one step can execute several of these commands.
        let current = self.own_config.as_deref().copied().unwrap_or(*cx.config());
        let config = changes.apply(&current).or(Err(invalid))?;
        // A server that loads opens the file afterwards.
        if config.appendonly != current.appendonly && !self.is_loading() {
            self.flush_append_only(cx, true, out);
            self.switch_append_only(&config, out);
        }
        self.own_config = Some(config.into());
        Ok(Some(Reply::Ok))
    }

    /// Executes the writes of a series for which `refusal` returns no reply.
    pub fn write_series(
        &mut self,
        cx: &mut Cx<'_>,
        series: &Series,
        out: &mut Out,
        refusal: impl Fn(&Self, &Command) -> Option<Reply>,
    ) {
        let Series { key, count, value_bytes, one_of, next } = *series;
        let number = if next { self.series_next } else { 0 };
        self.series_next += u32::from(next);
        let first = if one_of > 0 { cx.choose(one_of) } else { u64::from(number) };
        let is_numbered = next || one_of > 0 || count > 1;
        // A key that would be too long is left out.
        let nth = |n| if is_numbered { format!("{key}{n}").parse().ok() } else { Some(key) };
        let value = Value::padded(i64::from(number), value_bytes);
        let mut acked = 0;
        let mut last = Reply::Nil;
        for key in (first..first.saturating_add(u64::from(count))).filter_map(nth) {
            let set = Command::Set { key, value, if_absent: false, expires: None };
            let reply =
                refusal(self, &set).or_else(|| self.execute(cx, administrator(cx), &set, out));
            last = reply.unwrap_or(Reply::Nil);
            acked += u64::from(last == Reply::Ok);
        }
        out.emit(Fact::ClientReply { series: key.to_string(), acked, reply: last.as_json() });
    }

    /// The reply to `ROLE`.
    fn role(&self, cx: &Cx<'_>) -> Reply {
        let text = |text: &str| Reply::Text(text.to_owned());
        let host = |node| text(cx.node_list().name(node));
        let offset = Reply::Number(self.position.offset.cast_signed());
        let Some(master) = &self.master else {
            let online = self.replicas.iter().filter(|replica| replica.is_online());
            let replicas = online.map(|replica| {
                Reply::List(vec![
                    host(replica.node),
                    text("6379"),
                    text(&replica.acked.to_string()),
                ])
            });
            return Reply::List(vec![text("master"), offset, Reply::List(replicas.collect())]);
        };
        let state = match master.state {
            LinkState::Connect => "connect",
            LinkState::Connecting => "connecting",
            LinkState::Handshake => "handshake",
            LinkState::Transfer(_) | LinkState::Loading(_) => "sync",
            LinkState::Connected => "connected",
        };
        let offset = if master.is_up() { offset } else { Reply::Number(-1) };
        Reply::List(vec![
            text("slave"),
            host(master.node),
            Reply::Number(6379),
            text(state),
            offset,
        ])
    }

    fn inspect(&self, cx: &Cx<'_>, series: Key, out: &mut Out) {
        let series = series.to_string();
        let (keys, role) = match &self.master {
            None => (self.keyspace.count_with_prefix(&series), "master".to_owned()),
            Some(master) => {
                let link = if master.is_up() { "up" } else { "down" };
                (0, format!("replica of {}, link {link}", cx.node_list().name(master.node())))
            }
        };
        out.emit(Fact::State { series, serves: keys, role });
    }
}

/// The text was checked when the command was read.
fn buffer_limits(text: &str) -> Overrides {
    let mut changes = Map::new();
    if let Some(option) = REDIS.find("client-output-buffer-limit") {
        option.assign(&Json::from(text), &mut changes).ok();
    }
    Overrides(changes)
}

/// The connection of the administrator is that of the server to itself.
fn administrator(cx: &Cx<'_>) -> Caller {
    Caller { link: LinkId::accepted(cx.id(), Port::Commands), number: 0 }
}

/// Reports the reply to a command.
pub(super) fn report(command: &impl Display, reply: &Reply, out: &mut Out) {
    let text = with_reply(command, reply);
    out.emit(match reply {
        Reply::Error(why) => Fact::CommandRefused { text, why: why.text() },
        _ => Fact::Reply { text },
    });
}

//! The commands of an administrator.

use std::fmt::Display;

use sim_engine::{Key, LinkId, Scale};

use super::failover::FAILING_OVER;
use super::{Caller, Server};
use crate::redis::admin::{Admin, Series};
use crate::redis::facts::Fact;
use crate::redis::roles::Port;
use crate::redis::state::cluster::CommandLine;
use crate::redis::state::{Change, Command, Rdb, Refusal, Reply, Value};
use crate::redis::{Cx, Out};

impl Server {
    pub(super) fn on_admin(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) {
        let reply = self.administrate(cx, admin, out).unwrap_or_else(|why| Some(Reply::Error(why)));
        if let Some(reply) = reply {
            report(admin, &reply, out);
        }
    }

    /// Executes a command. Returns `None` if there is no reply now.
    fn administrate(
        &mut self,
        cx: &mut Cx<'_>,
        admin: &Admin,
        out: &mut Out,
    ) -> Result<Option<Reply>, Refusal> {
        if self.is_loading() && !matches!(admin, Admin::Set(_) | Admin::Inspect { .. }) {
            return Err(Refusal::Loading);
        }
        let find = |name: &str| {
            let found = cx.node_list().find(name).filter(|node| *node != cx.id());
            found.ok_or(Refusal::UnknownHost)
        };
        match admin {
            Admin::Replicaof { .. } | Admin::ReplicaofNoOne {} if self.failover.is_some() => {
                return Err(FAILING_OVER);
            }
            Admin::Replicaof { master, rewrite } => {
                let master = find(master)?;
                self.follow(cx, master, out);
                if *rewrite {
                    self.rewrite_config(out);
                }
            }
            Admin::Sentinel(_) | Admin::Reshard(_) => return Err(Refusal::UnknownCommand),
            Admin::ReplicaofNoOne {} => self.promote(cx, out),
            Admin::Failover { to, timeout, force } => {
                let target = to.as_deref().map(find).transpose()?;
                self.fail_over(cx, target, (*timeout, *force), out)?;
            }
            Admin::Run(command) | Admin::Cli(CommandLine { command, .. }) => {
                return Ok(self.execute(cx, administrator(cx), command, out));
            }
            Admin::KillReplicas {} => {
                let replicas = i64::try_from(self.replicas.len()).unwrap_or(i64::MAX);
                self.drop_replicas(cx, out, |_| true);
                return Ok(Some(Reply::Number(replicas)));
            }
            Admin::OutputBufferLimit { limit } => {
                self.buffer_limit = Scale::bytes(limit).unwrap_or(self.buffer_limit);
            }
            Admin::EndlessScript {} => {
                self.is_busy = true;
                return Ok(None);
            }
            Admin::DeleteSnapshot {} => {
                out.persist(&mut self.disk, Change::Rdb(None));
                return Ok(None);
            }
            Admin::Shutdown { save } => {
                self.shut_down(*save, out);
                return Ok(None);
            }
            Admin::Set(series) => {
                self.write_series(cx, series, out, |_, _| None);
                return Ok(None);
            }
            Admin::Inspect { key } => {
                self.inspect(cx, *key, out);
                return Ok(None);
            }
        }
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
        let (mut acked, mut last) = (0, Reply::Nil);
        for key in (first..first.saturating_add(u64::from(count))).filter_map(nth) {
            let set = Command::Set { key, value, if_absent: false, expires: None };
            let reply =
                refusal(self, &set).or_else(|| self.execute(cx, administrator(cx), &set, out));
            last = reply.unwrap_or(Reply::Nil);
            acked += u64::from(last == Reply::Ok);
        }
        out.emit(Fact::ClientReply { series: key.to_string(), acked, reply: last.as_json() });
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

    /// The keys and the position, for `dump.rdb`.
    pub(super) fn snapshot(&self) -> Rdb {
        let (position, is_resumable) = (Some(self.position), self.backlog.is_some());
        Rdb { keyspace: self.keyspace.clone(), position, is_resumable }
    }

    /// Ends the process.
    fn shut_down(&mut self, is_saved: bool, out: &mut Out) {
        out.emit(Fact::Shutdown);
        if is_saved {
            let rdb = self.snapshot();
            out.persist(&mut self.disk, Change::Rdb(Some(rdb)));
        }
        out.halt();
    }
}

/// The connection of the administrator is that of the server to itself.
fn administrator(cx: &Cx<'_>) -> Caller {
    Caller { link: LinkId::accepted(cx.id(), Port::Commands), number: 0 }
}

/// Reports the reply to a command.
pub(super) fn report(command: &impl Display, reply: &Reply, out: &mut Out) {
    out.emit(match reply {
        Reply::Error(why) => Fact::CommandRefused {
            text: format!("{command} => {}", reply.as_json()),
            why: why.text(),
        },
        _ => Fact::Reply { text: format!("{command} => {}", reply.as_json()) },
    });
}

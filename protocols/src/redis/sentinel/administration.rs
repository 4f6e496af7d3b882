//! The commands of an administrator.

use std::sync::Arc;

use super::Sentinel;
use super::failover::Phase;
use super::instance::about;
use super::mutants::VANISHED_SENTINELS;
use crate::kit::quorum::majority;
use crate::redis::admin::{Admin, AdminLine, Order, SentinelAdmin};
use crate::redis::events::SentinelEvent;
use crate::redis::facts::Fact;
use crate::redis::state::cluster::CommandLine;
use crate::redis::state::{Change, Command, Refusal};
use crate::redis::{Cx, Out};

impl Sentinel {
    pub(super) fn on_admin(&mut self, cx: &mut Cx<'_>, admin: &Admin, out: &mut Out) {
        let command = admin.to_string();
        let reply = match admin {
            Admin::Sentinel(SentinelAdmin::Failover) => self.force_failover(cx, out).to_owned(),
            Admin::Sentinel(SentinelAdmin::Reset) => self.forget_all(cx, out),
            Admin::Sentinel(SentinelAdmin::Ckquorum) => self.check_quorum(cx),
            Admin::Sentinel(SentinelAdmin::GetMasterAddrByName) => {
                format!("[\"{}\", \"6379\"]", cx.node_list().name(self.current_master()))
            }
            Admin::Line(AdminLine { order: Order::ConfigureSentinel(changes), .. }) => {
                self.own_config = changes.apply(cx.config()).ok().map(Arc::new);
                out.persist(&mut self.disk, Change::Config(self.own_config.clone(), 0));
                "OK".to_owned()
            }
            Admin::Line(AdminLine { order: Order::Role, .. }) => {
                r#"["sentinel", ["mymaster"]]"#.to_owned()
            }
            Admin::Run(Command::Ping) | Admin::Cli(CommandLine { command: Command::Ping, .. }) => {
                "PONG".to_owned()
            }
            _ if admin.exit().is_some() => {
                out.emit_now(Fact::Shutdown);
                return out.halt();
            }
            // A Sentinel has no keys.
            Admin::Inspect { .. } => return,
            _ => Refusal::UnknownCommand.text().to_owned(),
        };
        self.assert_executed(cx, admin);
        out.emit(Fact::Sentinel(SentinelEvent::Reply { command, reply }));
    }

    /// `SENTINEL FAILOVER`: needs neither ODOWN nor votes.
    fn force_failover(&mut self, cx: &mut Cx<'_>, out: &mut Out) -> &'static str {
        if self.failover.phase != Phase::None {
            return "(error) INPROG Failover already in progress";
        }
        if self.select(cx).is_none() {
            return "(error) NOGOODSLAVE No suitable replica to promote";
        }
        self.start_failover(cx, true, out);
        "OK"
    }

    /// `SENTINEL RESET`: forgets replicas and Sentinels. Those that are up are discovered again.
    /// The file keeps the others until the next change.
    fn forget_all(&mut self, cx: &Cx<'_>, out: &mut Out) -> String {
        let master = self.master.node;
        self.reset(cx, master, out);
        if !cx.mutant(VANISHED_SENTINELS) {
            for peer in &mut self.sentinels {
                peer.instance.link.close(out);
            }
            self.sentinels.clear();
            self.vanished = 0;
        }
        out.emit(about("+reset-master", self.master.subject(master)));
        "1".to_owned()
    }

    /// `SENTINEL CKQUORUM`: whether enough Sentinels are up for ODOWN and for an election.
    fn check_quorum(&self, cx: &Cx<'_>) -> String {
        let usable = self.sentinels.iter().filter(|peer| !peer.instance.is_down()).count() + 1;
        let quorum = usize::try_from(cx.config().sentinel.quorum).unwrap_or(usize::MAX);
        let mut problems = String::new();
        if usable < quorum {
            problems += ". Not enough available Sentinels to reach the specified quorum for this \
                         master";
        }
        if usable < majority(self.voters()) {
            problems += ". Not enough available Sentinels to reach the majority and authorize a \
                         failover";
        }
        if problems.is_empty() {
            let all = "Quorum and failover authorization can be reached";
            return format!("OK {usable} usable Sentinels. {all}");
        }
        format!("(error) NOQUORUM {usable} usable Sentinels{problems}")
    }
}

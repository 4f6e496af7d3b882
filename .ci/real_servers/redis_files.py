"""The files with which Redis starts in the initial state of the model."""

from collections.abc import Iterator

from .network import Host
from .resp import PORT
from .scenario import DURATION, Json, flatten, seconds
from .system import System

N_SLOTS = 16384

# Settings whose option has the same name, with hyphens.
SAME_NAME = """appendfsync appendonly busy_reply_threshold min_replicas_max_lag
    min_replicas_to_write rdb_key_save_delay repl_backlog_size repl_backlog_ttl repl_diskless_sync
    repl_diskless_sync_delay repl_ping_replica_period repl_timeout replica_priority
    replica_serve_stale_data shutdown_timeout stop_writes_on_bgsave_error
    cluster.allow_reads_when_down cluster.allow_replica_migration cluster.migration_barrier
    cluster.node_timeout cluster.replica_no_failover cluster.replica_validity_factor
    cluster.require_full_coverage""".split()
SERVER_OPTIONS = {name: name.replace("_", "-").replace(".", "-") for name in SAME_NAME} | {
    "cluster.no_failover": "cluster-replica-no-failover",
    "save_rules": "save",
}
SENTINEL_OPTIONS = {
    "sentinel.down_after": "down-after-milliseconds",
    "sentinel.failover_timeout": "failover-timeout",
    "sentinel.master_reboot_down_after": "master-reboot-down-after-period",
    "sentinel.parallel_syncs": "parallel-syncs",
    "sentinel.quorum": "quorum",
}
OPTIONS = SERVER_OPTIONS | SENTINEL_OPTIONS
# The other options of a server count seconds.
UNITS_PER_SECOND = {
    "busy-reply-threshold": 1000,
    "cluster-node-timeout": 1000,
    "rdb-key-save-delay": 1_000_000,
}
LAYOUT_SETTINGS = """replica_of run_id monitor discovers cluster.replicas cluster.slots
    cluster.joins""".split()


def options_of(system: System, host: Host) -> dict[str, Json]:
    """Returns the settings of a node, under the names of Redis where it has one."""
    own = {name.removeprefix("config."): it for name, it in flatten(host.settings).items()}
    return {OPTIONS.get(name, name): it for name, it in [*system.config.items(), *own.items()]}


def spell(value: Json, units_per_second: int) -> str:
    if isinstance(value, bool):
        return "yes" if value else "no"
    if DURATION.fullmatch(str(value)):
        return f"{seconds(value) * units_per_second:.12g}"
    return str(value) or '""'


def server_config(system: System, host: Host) -> Iterator[str]:
    # Without compression, the search for lost writes finds the values in a snapshot.
    yield from ['save ""', "rdbcompression no", "enable-debug-command yes"]
    if system.protocol == "redis-cluster":
        yield "cluster-enabled yes"
    elif master := system.hosts.get(host.settings.get("replica_of")):
        yield f"replicaof {master.address} {PORT}"
    for name, value in options_of(system, host).items():
        if name in SERVER_OPTIONS.values():
            yield f"{name} {spell(value, UNITS_PER_SECOND.get(name, 1))}"


def sentinel_config(system: System, host: Host) -> Iterator[str]:
    options = options_of(system, host)
    masters = (it for it in system.servers if "replica_of" not in it.settings)
    master = system.hosts.get(host.settings.get("monitor")) or next(masters)
    yield f"sentinel monitor mymaster {master.address} {PORT} {options.pop('quorum', 2)}"
    for name, value in options.items():
        if name in SENTINEL_OPTIONS.values():
            yield f"sentinel {name} mymaster {spell(value, 1000)}"
    if host.was_wiped or host.settings.get("discovers"):
        return
    yield f"sentinel myid {node_id(host)}"
    for peer in system.hosts.values():
        if peer.settings.get("replica_of") == master.name:
            yield f"sentinel known-replica mymaster {peer.address} {PORT}"
        elif peer.role == "sentinel" and peer is not host and not peer.settings.get("discovers"):
            yield f"sentinel known-sentinel mymaster {peer.address} {PORT} {node_id(peer)}"


def node_id(host: Host) -> str:
    """The IDs have the same order as in the model, because it decides collisions of epochs."""
    return f"{host.settings.get('run_id', 0):030x}{host.number:010x}"


class ClusterLayout:
    """The initial roles and slots of a cluster."""

    def __init__(self, system: System) -> None:
        self.is_valkey = system.version.startswith("Valkey")
        self.members = [
            host for host in system.servers if not flatten(host.settings).get("cluster.joins")
        ]
        self.masters: dict[Host, Host] = {}
        self.slots: dict[Host, list[str]] = {}
        for host in self.members:
            if master := host.settings.get("replica_of"):
                self.masters[host] = system.hosts[master]
            if slots := flatten(host.settings).get("cluster.slots"):
                self.slots[host] = slots.replace(",", " ").split()
        if not self.masters and not self.slots:
            self.assign_replicas(system.config.get("cluster.replicas", 1))
        if not self.slots:
            self.assign_slots()

    def assign_replicas(self, n_per_master: int) -> None:
        n_shards = max(1, len(self.members) // (n_per_master + 1))
        for index, replica in enumerate(self.members[n_shards:]):
            self.masters[replica] = self.members[index % n_shards]

    def assign_slots(self) -> None:
        owners = [host for host in self.members if host not in self.masters]
        for index, owner in enumerate(owners):
            share = N_SLOTS / len(owners)
            self.slots[owner] = [f"{round(index * share)}-{round((index + 1) * share) - 1}"]

    def owner(self, slot: int) -> Host | None:
        for host, ranges in self.slots.items():
            for bounds in (it.split("-") for it in ranges):
                if int(bounds[0]) <= slot <= int(bounds[-1]):
                    return host
        return None

    def nodes_conf(self, host: Host) -> Iterator[str]:
        if host not in self.members:
            yield f"{node_id(host)} :0@0 myself,master - 0 0 0 connected"
            return
        for epoch, member in enumerate(self.members, 1):
            master = self.masters.get(member)
            role = f"slave {node_id(master)}" if master else "master -"
            if master and member is host and not host.is_late and not self.is_valkey:
                # Redis would load the epoch of a replica as 0. As with `redis-cli --cluster
                # create`, the node therefore starts as a master and gets `CLUSTER REPLICATE`.
                # Valkey would stay a master.
                role = f"master {node_id(master)}"
            flags = f"myself,{role}" if member is host else role
            address = f"{member.address}:{PORT}@{PORT + 10000}"
            row = f"{node_id(member)} {address} {flags} 0 0 {epoch} connected"
            yield " ".join([row, *self.slots.get(member, [])])
        yield f"vars currentEpoch {len(self.members)} lastVoteEpoch 0"

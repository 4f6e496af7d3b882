"""Random scenarios. Their steps are seconds apart, so that few results depend on a race."""

import random
from collections.abc import Iterator

from .scenario import Json

SYSTEMS = ["replication", "sentinel", "cluster", "etcd"]
# After a difference, the later replies of a scenario are of little use.
COMMANDS_PER_SCENARIO = 25
# etcd has only two commands, and Redis Cluster has the most.
SYSTEMS_OF_COMMANDS = [*["replication", "sentinel", "cluster"] * 3, "cluster", "etcd"]

SERVER_CHANGES = [
    "CLIENT PAUSE {pause}000 WRITE",
    "CLIENT PAUSE {pause}000 ALL",
    "DEBUG SLEEP {pause}",
    "CLIENT KILL TYPE replica",
    "SAVE",
]
ROLE_CHANGES = [
    "REPLICAOF NO ONE",
    "REPLICAOF {node}",
    "FAILOVER",
    "FAILOVER TO {node} TIMEOUT 1000",
    "CONFIG REWRITE",
]
SENTINEL_CHANGES = ["SENTINEL FAILOVER mymaster", "SENTINEL RESET mymaster"]
CLUSTER_CHANGES = [
    "CLUSTER FAILOVER",
    "CLUSTER FAILOVER FORCE",
    "CLUSTER FAILOVER TAKEOVER",
    "CLUSTER REPLICATE {node}",
    "CLUSTER FORGET {node}",
    "CLUSTER RESET",
    "CLUSTER MEET {node}",
    "CLUSTER BUMPEPOCH",
]
# The commands among faults. One that is listed several times is drawn more often.
CHANGES = {
    "replication": SERVER_CHANGES + ROLE_CHANGES,
    "sentinel": SERVER_CHANGES + ROLE_CHANGES + SENTINEL_CHANGES * 3,
    "cluster": SERVER_CHANGES + CLUSTER_CHANGES,
    "etcd": ["transfer to {node}"] * 7 + ["remove {node}"],
}

SERVER_COMMANDS = [
    "SET {key} {number}",
    "SET {key} {number} NX",
    "GET {key}",
    "INCR {key}",
    "DEL {key}",
    "DBSIZE",
    "FLUSHDB",
    "PING",
    "ROLE",
    "WAIT {number} 300",
    "BGSAVE",
    "SCRIPT KILL",
    "CLIENT UNPAUSE",
    "CLUSTER INFO",
    "FAILOVER ABORT",
    "FAILOVER FORCE",
    "FAILOVER TO {node} TIMEOUT 1000 FORCE",
    "CONFIG SET min-replicas-to-write {number}",
    "CONFIG SET replica-serve-stale-data {flag}",
    "CONFIG SET appendonly {flag}",
]
SENTINEL_COMMANDS = [
    "SENTINEL CKQUORUM mymaster",
    "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster",
    "SENTINEL SET mymaster quorum {quorum}",
]
CLUSTER_COMMANDS = [
    "CLUSTER ADDSLOTS {slot}",
    "CLUSTER DELSLOTS {slot}",
    "CLUSTER SETSLOT {slot} IMPORTING {node}",
    "CLUSTER SETSLOT {slot} MIGRATING {node}",
    "CLUSTER SETSLOT {slot} NODE {node}",
    "CLUSTER SETSLOT {slot} STABLE",
    "CLUSTER COUNTKEYSINSLOT {slot}",
    "CLUSTER SET-CONFIG-EPOCH {number}",
    "MIGRATE {node} {key} 0 500",
    "ASKING; GET {key}",
    "READONLY; GET {key}",
]
# The further commands of scenarios without faults.
COMMANDS = {
    "replication": SERVER_COMMANDS,
    "sentinel": SERVER_COMMANDS + SENTINEL_COMMANDS * 3,
    "cluster": SERVER_COMMANDS + ROLE_CHANGES + CLUSTER_CHANGES + CLUSTER_COMMANDS * 2,
    "etcd": [],
}
SLOTS = {"b": 3300, "c": 7365}


def with_faults(count: int, first_seed: int) -> Iterator[Json]:
    for seed in range(first_seed, first_seed + count):
        yield Generator("faults", SYSTEMS[seed % len(SYSTEMS)], seed).faults()


def with_commands(count: int, first_seed: int) -> Iterator[Json]:
    for seed, remaining in enumerate(range(count, 0, -COMMANDS_PER_SCENARIO), first_seed):
        system = SYSTEMS_OF_COMMANDS[seed % len(SYSTEMS_OF_COMMANDS)]
        yield Generator("commands", system, seed).commands(min(remaining, COMMANDS_PER_SCENARIO))


class Generator:
    """Draws one scenario. Times are in milliseconds."""

    def __init__(self, kind: str, system: str, seed: int) -> None:
        self.name = f"{kind}-{system}-{seed}"
        self.rng = random.Random(self.name)
        self.system = system
        self.servers = [f"n{index + 1}" for index in range(6 if system == "cluster" else 3)]
        self.sentinels = ["s1", "s2", "s3"] if system == "sentinel" else []
        self.steps: list[Json] = []
        self.now = 2000
        self.faulty_until: dict[str, int] = {}

    def faults(self) -> Json:
        for _ in range(self.rng.randint(4, 6)):
            if self.rng.random() < 0.45:
                self.add_command(CHANGES[self.system], pause_seconds=3)
            else:
                self.add_fault()
            self.now += self.rng.randint(2500, 5500)
        times = {"from": "1s", "every": "250ms", "until": f"{self.now + 14000}ms"}
        workload = {"clients": "c1", "keys": ["k"], "mix": {"insert": 1}, **times}
        return self.scenario(self.now + 16000) | {"workload": [workload]}

    def commands(self, count: int) -> Json:
        for _ in range(count):
            self.add_command(CHANGES[self.system] + COMMANDS[self.system], pause_seconds=1)
            self.now += self.rng.randint(1300, 1900)
        return self.scenario(self.now + 4000)

    def add_command(self, templates: list[str], pause_seconds: int) -> None:
        key = self.rng.choice(list(SLOTS))
        command = self.rng.choice(templates).format(
            node=self.rng.choice(self.servers),
            key=key,
            slot=SLOTS[key],
            number=self.rng.randint(0, 2),
            quorum=self.rng.randint(1, 4),
            flag=self.rng.choice(["yes", "no"]),
            pause=pause_seconds,
        )
        nodes = self.sentinels if command.startswith("SENTINEL") else self.servers
        node = "leader" if self.system == "etcd" else self.rng.choice(nodes)
        self.add_step({"admin": {"node": node, "command": command}})

    def add_fault(self) -> None:
        nodes = self.servers * 2 + self.sentinels
        healthy = [it for it in nodes if self.faulty_until.get(it, 0) + 1000 < self.now]
        node = self.rng.choice(healthy or self.servers)
        peer = self.rng.choice([it for it in self.servers if it != node])
        lasts = self.rng.choice([1000, 4000, 8000])
        self.faulty_until[node] = self.now + lasts
        faults = [
            {"crash": {"node": node, "of": "process"}},
            {"crash": {"node": node, "of": "machine"}},
            {"pause": {"node": node}},
            {"partition": {"groups": [self.rng.choice([[node], [node, "c1"]]), ["rest"]]}},
            {"cut": {"from": node, "to": peer, "both": True}},
            {"cut": {"from": node, "to": "rest"}},
        ]
        self.add_step(self.rng.choice(faults), lasts=f"{lasts}ms")

    def add_step(self, action: Json, **fields: str) -> None:
        self.steps.append({"at": f"{self.now}ms", "do": action, "may_miss": True, **fields})

    def config(self) -> Json:
        if self.system == "etcd":
            return {"profile": "etcd", "pre_vote": self.rng.choice([True, False])}
        config: Json = {
            "repl_diskless_sync_delay": "0s",
            "repl_ping_replica_period": "1s",
            "repl_timeout": self.rng.choice(["5s", "60s"]),
            "appendonly": self.rng.choice([True, False]),
            # The power failures of the player lose no unsynced writes.
            "appendfsync": "always",
            "min_replicas_to_write": self.rng.choice([0, 0, 1]),
            "min_replicas_max_lag": "2s",
        }
        if self.system == "sentinel":
            config["sentinel"] = {"down_after": "2s", "failover_timeout": "6s"}
        if self.system == "cluster":
            is_required = self.rng.choice([True, False])
            config["cluster"] = {"node_timeout": "2s", "require_full_coverage": is_required}
        return config

    def nodes(self) -> Iterator[Json]:
        replica = {"replica_of": "n1"} if self.system in ("replication", "sentinel") else {}
        yield {"name": "n1", "role": {"server": {}}}
        yield {"names": self.servers[1:], "role": {"server": replica}}
        if self.sentinels:
            yield {"names": self.sentinels, "role": {"sentinel": {}}}
        yield {"name": "c1", "role": {"client": {"asks_sentinels": True} if self.sentinels else {}}}

    def scenario(self, duration: int) -> Json:
        protocol = "raft" if self.system == "etcd" else f"redis-{self.system}"
        return {
            "format": 2,
            "name": self.name,
            "family": "generated",
            "title": "Random steps",
            "lesson": "The model behaves like the real servers.",
            "systems": [{"name": self.system, "protocol": protocol, "config": self.config()}],
            "nodes": list(self.nodes()),
            "network": {"delay": {"uniform": {"min": "1ms", "max": "2ms"}}},
            "duration": f"{duration}ms",
            "steps": self.steps,
            "expect": {"exemptions": True},
        }

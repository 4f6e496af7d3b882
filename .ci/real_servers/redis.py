"""Redis with replication, with Sentinel, or as a cluster."""

import json
import re
import shlex
from collections.abc import Iterable, Iterator
from pathlib import Path

from . import redis_clients as clients
from . import redis_files as files
from .network import Host
from .resp import PORT, call
from .scenario import DURATION, Json, Unplayable, tagged, unknown_fields
from .system import Client, Operation, System

# Lines that only the model accepts, such as `SET k0..9` and `DEL big (8s)`.
MODEL_ONLY = re.compile(r"^(reshard|rm|keys) |^set \S+$|\)$", re.IGNORECASE)
USES_VALUES = re.compile(r"(^|; )(M?GET|M?SET\w*|DEL|INCR\w*|FLUSH\w+|P?EXPIRE)\b", re.IGNORECASE)
SERIES_SIZES = range(2, 101)


class Redis(System):
    program = "redis-server"
    port = PORT
    # A cluster refuses commands for its first 2 s.
    settling_seconds = 3.0
    operations = set(clients.COMMANDS)
    client_defaults = {"give_up": "1s", "retry": "100ms"}
    # Whether a write appends to its key, so that a later write does not hide its loss.
    appends = False

    def obstacles(self) -> Iterator[str]:
        known = [*files.OPTIONS.values(), *files.LAYOUT_SETTINGS, *clients.CLIENT_SETTINGS]
        for host in self.hosts.values():
            yield from unknown_fields("config.", files.options_of(self, host), known)
        for host in self.servers:
            if DURATION.fullmatch(files.options_of(self, host).get("save", "")):
                yield "snapshots at an interval"
            if "run_id" in host.settings and self.protocol != "redis-cluster":
                yield "field `run_id` outside a cluster"
            for line in files.server_config(self, host):
                if re.fullmatch(r"\S+ \d+\.\d+", line):
                    yield f"fraction in `{line}`"

    def lines(self, command: Json) -> list[str]:
        kind, options = ("cli", command) if isinstance(command, str) else tagged(command)
        match kind, options:
            case "cli" | "run", line if not MODEL_ONLY.search(line):
                return [line]
            case "sentinel", name:
                return [f"SENTINEL {name.upper()} mymaster"]
            case "replicaof", {"master": master, "rewrite": True}:
                return [f"REPLICAOF {master}", "CONFIG REWRITE"]
            case "replicaof", {"master": master}:
                return [f"REPLICAOF {master}"]
            case "replicaof-no-one", _:
                return ["REPLICAOF NO ONE"]
            case "kill-replicas", _:
                return ["CLIENT KILL TYPE replica"]
            case "endless-script", _:
                return ['EVAL "while true do end" 0']
            case "shutdown", {"save": saves}:
                return ["SHUTDOWN SAVE" if saves else "SHUTDOWN NOSAVE"]
            case "failover", {"to": target, **rest} if not rest:
                return [f"FAILOVER TO {target}"]
            case "set", {"key": key, "count": count, **rest} if not rest and count in SERIES_SIZES:
                return [f"SET {key}{index} 0" for index in range(int(count))]
        raise Unplayable(f"command `{options if isinstance(options, str) else kind}`")

    def final_questions(self, host: Host) -> list[str]:
        match host.role, self.protocol:
            case "sentinel", _:
                return ["SENTINEL GET-MASTER-ADDR-BY-NAME mymaster", "SENTINEL CKQUORUM mymaster"]
            case "server", "redis-cluster":
                return ["ROLE", "CLUSTER INFO"]
            case "server", _:
                return ["ROLE"]
        return []

    def prepare(self, lines: list[str], operations: list[Operation]) -> None:
        are_plain = all(operation.kind in ("read", "write") for operation in operations)
        self.appends = are_plain and not any(map(USES_VALUES.search, lines))

    def install(self, host: Host) -> list[str]:
        is_sentinel = host.role == "sentinel"
        path = host.folder / "redis.conf"
        if not path.exists():
            config = files.sentinel_config if is_sentinel else files.server_config
            write_lines(path, [f"port {PORT}", "protected-mode no", *config(self, host)])
            if self.protocol == "redis-cluster" and not host.was_wiped:
                write_lines(host.folder / "nodes.conf", files.ClusterLayout(self).nodes_conf(host))
        return [self.program, str(path), *(["--sentinel"] if is_sentinel else [])]

    async def settle(self) -> None:
        if self.protocol == "redis-cluster":
            for replica, master in files.ClusterLayout(self).masters.items():
                if not replica.is_late:
                    await self.administer(replica, f"CLUSTER REPLICATE {master.name}")

    def client(self, host: Host) -> Client:
        if self.protocol == "redis-cluster":
            return clients.ClusterClient(self, host, self.appends)
        if host.settings.get("asks_sentinels"):
            return clients.SentinelClient(self, host, self.appends)
        return clients.PlainClient(self, host, self.appends)

    async def administer(self, host: Host, line: str) -> str:
        for command in line.split("; "):
            reply = await call(host, host, *self.arguments(command))
        if "; " in line:
            # In the model, `READONLY;` applies to one command, not to the connection.
            host.idle_connections.pop(host)[1].close()
        return self.with_names(json.dumps(reply))

    def arguments(self, command: str) -> Iterator[str]:
        """Replaces the name of a node with its ID, or with its address and port."""
        takes_ids = re.match("CLUSTER (?!MEET)", command, re.IGNORECASE)
        words = shlex.split(command)
        for previous, word in zip(["", *words], words):
            if host := self.hosts.get(word):
                yield from [current_id(host)] if takes_ids else [host.address, str(PORT)]
            elif not (previous in self.hosts and word == str(PORT)):
                yield word

    def with_names(self, reply: str) -> str:
        if re.search("[0-9a-f]{40}", reply):
            for host in self.servers:
                reply = reply.replace(current_id(host), host.name)
        return re.sub(r"10\.0\.\d+\.\d+", lambda it: clients.host_at(self, it[0]).name, reply)

    async def count_lost(self, writes: list[Operation]) -> int | None:
        if not self.appends:
            return None
        # A snapshot also has the keys for which a node would redirect a read.
        snapshots = b""
        for host in self.running_servers():
            for line in "CONFIG SET replica-serve-stale-data yes rdb-key-save-delay 0", "SAVE":
                if await call(host, host, *line.split()) != "OK":
                    return None
            snapshots += (host.folder / "dump.rdb").read_bytes()
        return sum(clients.marker(write).encode() not in snapshots for write in writes)


def current_id(host: Host) -> str:
    path = host.folder / "nodes.conf"
    own_row = re.search(r"(\w+) \S+ myself", path.read_text()) if path.exists() else None
    return own_row[1] if own_row else files.node_id(host)


def write_lines(path: Path, lines: Iterable[str]) -> None:
    path.write_text("".join(f"{line}\n" for line in lines))

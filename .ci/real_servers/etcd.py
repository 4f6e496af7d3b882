"""etcd, through the JSON gateway of its API."""

import asyncio
import base64
import contextlib
import json
import re
from collections import Counter
from collections.abc import Iterator

from .network import CONNECTION_ERRORS, Host
from .scenario import Json, Unplayable, seconds, unknown_fields
from .system import Client, Operation, System

CLIENT_PORT = 2379
PEER_PORT = 2380
STATUS_TIMEOUT_SECONDS = 0.5
FLAGS = {
    "pre_vote": "--pre-vote",
    "heartbeat_interval": "--heartbeat-interval",
    "election_timeout.min": "--election-timeout",
    "strict_reconfig_check": "--strict-reconfig-check",
}
ROLES = {"server": [], "client": ["contact", "keeps_contact", "give_up", "retry", "serializable"]}


class Etcd(System):
    program = "etcd"
    port = CLIENT_PORT
    # A member counts as healthy when it has been connected for 5 s.
    settling_seconds = 7.0
    operations = {"read", "write"}
    client_defaults = {"give_up": "5s", "retry": "500ms"}

    def __init__(self, file: Json) -> None:
        super().__init__(file)
        self.first_leader = next((host.name for host in self.servers), "")
        self.member_ids: dict[str, str] = {}

    def obstacles(self) -> Iterator[str]:
        if self.config.get("profile") != "etcd":
            yield "Raft without the profile `etcd`"
            return
        known = [*FLAGS, "profile", "client_give_up", "client_retry"]
        yield from unknown_fields("config.", self.config, known)
        for host in self.hosts.values():
            if host.role in ROLES:
                yield from unknown_fields(f"{host.role}.", host.settings, ROLES[host.role])
            else:
                yield f"role `{host.role}`"
        if any(host.is_late for host in self.servers):
            yield "late member"

    def lines(self, command: Json) -> list[str]:
        match command:
            case str(line) if re.fullmatch(r"(transfer to|remove) \S+", line):
                return [line]
            case {"transfer": {"to": server}}:
                return [f"transfer to {server}"]
            case {"remove": {"server": server}}:
                return [f"remove {server}"]
        raise Unplayable(f"command `{command}`")

    def install(self, host: Host) -> list[str]:
        members = ",".join(f"{it.name}=http://{it.address}:{PEER_PORT}" for it in self.servers)
        flags = {"--name": host.name, "--initial-cluster": members, "--pre-vote": "false"}
        for name in "--listen-peer-urls", "--initial-advertise-peer-urls":
            flags[name] = f"http://{host.address}:{PEER_PORT}"
        for name in "--listen-client-urls", "--advertise-client-urls":
            flags[name] = f"http://{host.address}:{CLIENT_PORT}"
        for name, value in self.config.items():
            if name in FLAGS:
                is_duration = isinstance(value, str)
                flags[FLAGS[name]] = str(round(seconds(value) * 1000) if is_duration else value)
        return [self.program, *(f"{name}={value}" for name, value in flags.items())]

    def client(self, host: Host) -> Client:
        return EtcdClient(self, host, self.servers)

    async def settle(self) -> None:
        for host in self.servers:
            status = await call(host, host, "maintenance/status")
            self.member_ids[host.name] = status["header"]["member_id"]
        while (leaders := await self.leaders()) != [self.first_leader]:
            for leader in leaders:
                await self.administer(self.hosts[leader], f"transfer to {self.first_leader}")
            await asyncio.sleep(0.1)

    async def leaders(self) -> list[str]:
        lead = await asyncio.gather(*map(self.is_leader, self.servers))
        return [host.name for host, leads in zip(self.servers, lead) if leads]

    async def is_leader(self, host: Host) -> bool:
        with contextlib.suppress(*CONNECTION_ERRORS):
            async with asyncio.timeout(STATUS_TIMEOUT_SECONDS):
                status = await call(host, host, "maintenance/status")
            return bool(status.get("leader") == self.member_ids[host.name])
        return False

    async def administer(self, host: Host, line: str) -> str | None:
        member = self.member_ids[line.split()[-1]]
        if line.startswith("remove"):
            reply = await call(host, host, "cluster/member/remove", ID=member)
        else:
            reply = await call(host, host, "maintenance/transfer-leadership", targetID=member)
        # The model reports only refusals. After these errors, the outcome is unknown.
        error: str = reply.get("error", "")
        return None if re.search("timed out|stopped|closing", error) else error or None

    async def count_lost(self, writes: list[Operation]) -> int:
        # The version of a key counts its writes. A repeated write can hide a lost one.
        versions: Counter[str] = Counter()
        all_keys = {"key": encode("\0"), "range_end": encode("\0")}
        for host in self.running_servers():
            reply = await call(host, host, "kv/range", serializable=True, **all_keys)
            versions |= Counter({it["key"]: int(it["version"]) for it in reply.get("kvs", [])})
        return (Counter(encode(write.key) for write in writes) - versions).total()


class EtcdClient(Client):
    async def attempt(self, operation: Operation) -> str | None:
        fields: Json = {"key": encode(operation.key)}
        if operation.kind == "write":
            path = "kv/put"
            fields["value"] = encode(str(operation.value))
        else:
            path = "kv/range"
            fields["serializable"] = self.host.settings.get("serializable", False)
        with contextlib.suppress(*CONNECTION_ERRORS):
            async with asyncio.timeout(self.retry):
                reply = await call(self.host, self.contact, path, **fields)
            if "header" in reply:
                values = (base64.b64decode(it["value"]).decode() for it in reply.get("kvs", []))
                return " ".join(["ok", *values])
        self.advance_contact()
        return None


def encode(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


async def call(host: Host, to: Host, path: str, **fields: Json) -> Json:
    body = json.dumps(fields)
    head = f"POST /v3/{path} HTTP/1.1\r\nHost: etcd\r\nContent-Length: {len(body)}"
    async with host.connection(to, CLIENT_PORT) as (reader, writer):
        writer.write(f"{head}\r\n\r\n{body}".encode())
        reply = await read_body(reader)
    return json.loads(reply) if reply.startswith(b"{") else {"error": reply.decode()}


async def read_body(reader: asyncio.StreamReader) -> bytes:
    head = await reader.readuntil(b"\r\n\r\n")
    if length := re.search(rb"Content-Length: (\d+)", head):
        return await reader.readexactly(int(length[1]))
    body = b""
    while chunk_size := int(await reader.readuntil(b"\r\n"), 16):
        body += (await reader.readexactly(chunk_size + 2))[:-2]
    # An error has trailers.
    while await reader.readuntil(b"\r\n") != b"\r\n":
        pass
    return body

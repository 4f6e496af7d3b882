"""Clients of Redis that find their server much as those of the model do."""

import asyncio
import binascii
import re

from .network import CONNECTION_ERRORS, Host
from .redis_files import N_SLOTS, ClusterLayout
from .resp import ERROR, PORT, call
from .scenario import Json, seconds
from .system import NOT_OK, Client, Operation, System

CLIENT_SETTINGS = """client_give_up client_retry give_up retry contact keeps_contact asks_sentinels
    wait.replicas wait.timeout""".split()
COMMANDS = {"read": "GET", "write": "SET", "increment": "INCR", "delete": "DEL"}
REDIRECTS_MAX = 5


def marker(write: Operation) -> str:
    return f"<{write.key}={write.value}>"


def host_at(system: System, address: str) -> Host:
    """Returns the machine that has or had this address."""
    return list(system.hosts.values())[int(address.rpartition(".")[2]) - 1]


def key_slot(key: str) -> int:
    tag = re.match(r"[^{]*\{([^}]+)\}", key)
    return binascii.crc_hqx((tag[1] if tag else key).encode(), 0) % N_SLOTS


class PlainClient(Client):
    """Goes to the next server if its own is a replica, unreachable or silent."""

    contact_role = "server"

    def __init__(self, system: System, host: Host, appends: bool) -> None:
        super().__init__(system, host, system.with_role(self.contact_role))
        self.system = system
        self.appends = appends

    async def attempt(self, operation: Operation) -> str | None:
        result = None
        try:
            result = await self.attempt_at(self.contact, operation)
        finally:
            if result is None:
                self.advance_contact()
        return result

    async def attempt_at(self, server: Host, operation: Operation) -> str | None:
        # Only a command that was not sent may be repeated, so connecting is a step of its own.
        try:
            async with asyncio.timeout(self.retry), self.host.connection(server, PORT):
                pass
        except CONNECTION_ERRORS:
            return None
        reply = await self.send(server, operation)
        if str(reply).startswith(ERROR + "READONLY"):
            return None
        return await self.finish(server, operation, reply)

    async def send(self, server: Host, operation: Operation) -> Json:
        if operation.kind == "write" and self.appends:
            return await call(self.host, server, "APPEND", operation.key, marker(operation))
        values = [] if operation.value is None else [operation.value]
        return await call(self.host, server, COMMANDS[operation.kind], operation.key, *values)

    async def finish(self, server: Host, operation: Operation, reply: Json) -> str:
        if str(reply).startswith(ERROR):
            return NOT_OK
        if operation.kind != "read" and (wait := self.host.settings.get("wait")):
            timeout = round(seconds(wait["timeout"]) * 1000)
            count = await call(self.host, server, "WAIT", wait["replicas"], timeout)
            if not isinstance(count, int) or count < wait["replicas"]:
                return NOT_OK
        if operation.kind in ("write", "delete") or reply is None:
            return "ok"
        latest_value = str(reply).rpartition("=")[2].removesuffix(">")
        return f"ok {latest_value}"


class SentinelClient(PlainClient):
    """Polls a Sentinel before each attempt, whereas the client of the model subscribes."""

    contact_role = "sentinel"
    master: Host | None = None

    async def attempt(self, operation: Operation) -> str | None:
        question = "SENTINEL GET-MASTER-ADDR-BY-NAME mymaster".split()
        try:
            async with asyncio.timeout(self.retry):
                address, _ = await call(self.host, self.contact, *question)
            self.master = host_at(self.system, address)
        except CONNECTION_ERRORS:
            self.advance_contact()
            if self.master is None or self.master not in self.host.idle_connections:
                return None
        return await self.attempt_at(self.master, operation)


class ClusterClient(PlainClient):
    """Follows redirections, and avoids the node that last failed to reply."""

    def __init__(self, system: System, host: Host, appends: bool) -> None:
        super().__init__(system, host, appends)
        self.layout = ClusterLayout(system)
        self.owners: dict[int, Host] = {}
        self.avoided: Host | None = None

    def route(self, slot: int) -> Host:
        initial = None if "contact" in self.host.settings else self.layout.owner(slot)
        owner = self.owners.get(slot, initial)
        if owner is None or owner is self.avoided or self.host.settings.get("keeps_contact"):
            return self.contact
        return owner

    async def attempt(self, operation: Operation) -> str | None:
        slot = key_slot(operation.key)
        server = self.route(slot)
        try:
            for _ in range(REDIRECTS_MAX + 1):
                reply = await self.send(server, operation)
                redirect = re.search(r"(MOVED|ASK) \d+ ([\d.]+)", str(reply))
                if not redirect:
                    return await self.finish(server, operation, reply)
                server = host_at(self.system, redirect[2])
                if redirect[1] == "ASK":
                    await call(self.host, server, "ASKING")
                else:
                    self.owners[slot] = server
        except BaseException:
            self.avoided = server
            if server is self.contact:
                self.advance_contact()
            raise
        return NOT_OK

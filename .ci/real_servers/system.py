"""What the player needs of a real system and of its clients."""

import asyncio
import subprocess
import time
from abc import ABC, abstractmethod
from collections.abc import Iterator
from dataclasses import dataclass
from functools import cached_property

from .network import CONNECTION_ERRORS, Host
from .scenario import Json, flatten, seconds

# The result of an operation that has failed, or whose outcome is unknown. Others begin with `ok`.
NOT_OK = "not ok"


@dataclass
class Operation:
    at: float
    client: str
    kind: str
    key: str
    value: int | None


class System(ABC):
    program: str
    port: int
    settling_seconds: float
    operations: set[str]
    client_defaults: dict[str, str]

    def __init__(self, file: Json) -> None:
        self.hosts = {it["name"]: Host(it, number) for number, it in enumerate(file["nodes"], 1)}
        self.servers = self.with_role("server")
        self.protocol: str = file["systems"][0]["protocol"]
        self.config = flatten(file["systems"][0].get("config", {}))

    @cached_property
    def version(self) -> str:
        text = subprocess.check_output([self.program, "--version"], text=True)
        return text.splitlines()[0].partition(" sha=")[0]

    def with_role(self, role: str) -> list[Host]:
        return [host for host in self.hosts.values() if host.role == role]

    def running_servers(self) -> list[Host]:
        return [host for host in self.servers if host.is_running()]

    def final_questions(self, host: Host) -> list[str]:
        """Returns the commands whose replies show the final state of a node."""
        return []

    def prepare(self, lines: list[str], operations: list[Operation]) -> None:
        """Adapts to the commands and operations that will be played."""

    async def settle(self) -> None:
        """Brings the started servers into the initial state of the model."""

    async def leaders(self) -> list[str] | None:
        """Returns the current leaders, or `None` if the final questions show the roles."""
        return None

    @abstractmethod
    def obstacles(self) -> Iterator[str]:
        """Yields the settings and roles that cannot be played."""

    @abstractmethod
    def lines(self, command: Json) -> list[str]:
        """Spells the command of a step as lines that both the model and `administer` accept."""

    @abstractmethod
    def install(self, host: Host) -> list[str]:
        """Writes the files that a node lacks, and returns its command line."""

    @abstractmethod
    def client(self, host: Host) -> "Client":
        """Creates the client that runs on a machine."""

    @abstractmethod
    async def administer(self, host: Host, line: str) -> str | None:
        """Sends a command, and returns the reply if the model reports such replies."""

    @abstractmethod
    async def count_lost(self, writes: list[Operation]) -> int | None:
        """Counts the acknowledged writes that no running server has, if that is possible."""


class Client(ABC):
    def __init__(self, system: System, host: Host, contacts: list[Host]) -> None:
        def setting(name: str) -> float:
            common = system.config.get(f"client_{name}", system.client_defaults[name])
            return seconds(host.settings.get(name, common))

        self.host = host
        self.retry = setting("retry")
        self.give_up = setting("give_up")
        self.contacts = contacts
        named = (it for it in contacts if it.name == host.settings.get("contact"))
        self.first_contact = next(named, contacts[0])
        self.contact = self.first_contact

    def advance_contact(self) -> None:
        self.contact = self.contacts[(self.contacts.index(self.contact) + 1) % len(self.contacts)]

    async def execute(self, operation: Operation) -> str:
        if self.host.settings.get("keeps_contact"):
            self.contact = self.first_contact
        try:
            async with asyncio.timeout(self.give_up):
                while True:
                    next_attempt = time.monotonic() + self.retry
                    if result := await self.attempt(operation):
                        return result
                    await asyncio.sleep(next_attempt - time.monotonic())
        except CONNECTION_ERRORS:
            return NOT_OK

    @abstractmethod
    async def attempt(self, operation: Operation) -> str | None:
        """Returns the result, or `None` if the operation is to be repeated."""

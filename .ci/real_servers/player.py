"""Plays a timetable on real servers, in a child process with namespaces of its own."""

import asyncio
import contextlib
import os
import pickle
import shutil
import signal
import subprocess
import sys
import time
from itertools import product
from pathlib import Path

from .etcd import Etcd
from .network import CONNECTION_ERRORS, DISKS, Host, Network
from .plan import Plan, Step
from .record import Record, Recording
from .scenario import Json, as_duration
from .system import Operation

# The servers and their files end with the first process of these namespaces.
UNSHARE = "unshare --map-root-user --net --mount --pid --fork --kill-child --mount-proc".split()
# Without the right to raise the priority, `nice` warns and goes on.
NICE = "nice -n -10".split()
START_TIMEOUT_SECONDS = 60
INSPECTION_TIMEOUT_SECONDS = 5
# A step waits this long for the one before: commands keep their order unless they block.
STEP_SECONDS = 0.02
KEPT_FIELDS = "format name family title lesson systems nodes network".split()


def play(plan: Plan, folder: Path) -> None:
    """Leaves the recording and the logs of the servers in `folder`."""
    folder.mkdir(parents=True, exist_ok=True)
    command = [*NICE, *UNSHARE, sys.executable, "-m", __name__]
    child = subprocess.run(command, input=pickle.dumps(plan), cwd=folder, capture_output=True)
    if child.returncode:
        raise RuntimeError(f"the play in {folder} failed: {child.stderr.decode().strip()}")


class Player:
    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        self.system = plan.system
        self.network = Network(plan.file.get("network", {}))
        self.origin = time.monotonic()
        self.record = Record()
        # The steps as they were played, by label.
        self.played: dict[str, Json] = {}
        self.acknowledged: list[Operation] = []
        self.lateness = 0.0

    def now(self) -> float:
        return time.monotonic() - self.origin

    async def run(self) -> Recording:
        async with asyncio.timeout(START_TIMEOUT_SECONDS):
            await self.set_up()
        tasks = [asyncio.create_task(self.work(it)) for it in self.system.with_role("client")]
        for index, step in enumerate(self.plan.steps):
            if step.at > self.now():
                await asyncio.sleep(step.at - self.now())
            tasks.append(asyncio.create_task(self.execute(index, step)))
            if step.kind == "admin":
                await asyncio.wait(tasks[-1:], timeout=STEP_SECONDS)
        await asyncio.sleep(self.plan.end - self.now())
        for task in tasks:
            if not task.cancel():
                # Raises the exception with which the task has ended.
                task.result()
        await self.inspect()
        version = self.system.version
        return Recording(version, self.scenario(), list(self.played), self.record, self.lateness)

    async def set_up(self) -> None:
        for host in self.system.hosts.values():
            self.network.power_on(host)
        first = [host for host in self.system.hosts.values() if not host.is_late]
        await asyncio.gather(*map(self.start, first))
        for host in first:
            if host.process and not host.is_running():
                raise RuntimeError(f"{host.name} does not start; see its log")
        await self.system.settle()
        self.origin = time.monotonic()
        if isinstance(self.system, Etcd):
            election = {"node": self.system.first_leader, "timer": "election"}
            self.played["first election"] = {"at": "10ms", "do": {"fire": election}}

    async def start(self, host: Host) -> None:
        """Returns when the server listens, or has exited."""
        if host.namespace is None:
            self.network.power_on(host)
        if host.role == "client" or host.is_running():
            return
        host.folder.mkdir(exist_ok=True)
        command = self.system.install(host)
        host.enter()
        with open(f"{host.name}.log", "a") as log:
            host.process = subprocess.Popen(command, cwd=host.folder, stdout=log, stderr=log)
        while host.is_running():
            with contextlib.suppress(*CONNECTION_ERRORS):
                _, writer = await host.connect(host, self.system.port)
                writer.close()
                return
            await asyncio.sleep(0.02)

    async def work(self, host: Host) -> None:
        client = self.system.client(host)
        for operation in (it for it in self.plan.operations if it.client == host.name):
            await asyncio.sleep(operation.at - self.now())
            result = await client.execute(operation)
            self.record.results.setdefault(host.name, []).append(result)
            if operation.kind == "write" and result == "ok":
                self.acknowledged.append(operation)

    async def execute(self, index: int, step: Step) -> None:
        node = step.options.get("node")
        host = self.system.hosts.get(node)
        if node == "leader" and (leaders := await self.system.leaders()):
            host = self.system.hosts[leaders[0]]
        if host:
            await self.change_host(host, step)
        else:
            self.change_network(step)
        action = step.options.get("command", step.kind)
        label = f"#{index} at {step.at - self.plan.shift:g} s, {node} {action}"
        at = as_duration(self.now())
        self.played[label] = {"at": at, "do": {step.kind: step.options}, "may_miss": True}
        self.lateness = max(self.lateness, self.now() - step.at)
        if step.kind == "admin" and host:
            with contextlib.suppress(*CONNECTION_ERRORS):
                self.record.replies[label] = await self.system.administer(host, action)

    async def change_host(self, host: Host, step: Step) -> None:
        match step.kind:
            case "start" | "restart":
                if step.options.get("new_address"):
                    self.network.power_off(host)
                    host.n_moves += 1
                await self.start(host)
            case "crash" if host.process:
                if step.options["of"] == "machine":
                    self.network.power_off(host)
                host.process.kill()
                host.process = None
            case "pause" if host.process:
                host.process.send_signal(signal.SIGSTOP)
            case "resume" if host.process:
                host.process.send_signal(signal.SIGCONT)
            case "wipe-disk":
                shutil.rmtree(host.folder, ignore_errors=True)
                host.was_wiped = True

    def change_network(self, step: Step) -> None:
        match step.kind:
            case "cut":
                self.network.cuts.add((step.options["from"], step.options["to"]))
            case "heal":
                self.network.cuts.discard((step.options["from"], step.options["to"]))
            case "delay" | "loss":
                for link in product(step.options["from"], step.options["to"]):
                    self.network.impair(link, step.options)
            case "clear":
                self.network.impairments.clear()

    async def inspect(self) -> None:
        self.record.running = [host.name for host in self.system.running_servers()]
        self.record.leaders = await self.system.leaders()
        if self.acknowledged:
            with contextlib.suppress(*CONNECTION_ERRORS):
                async with asyncio.timeout(INSPECTION_TIMEOUT_SECONDS):
                    self.record.n_lost = await self.system.count_lost(self.acknowledged)

    def scenario(self) -> Json:
        return {name: value for name, value in self.plan.file.items() if name in KEPT_FIELDS} | {
            "duration": as_duration(self.plan.end),
            "steps": list(self.played.values()),
            "operations": [spell_operation(operation) for operation in self.plan.operations],
            "expect": {"exemptions": True},
        }


def spell_operation(operation: Operation) -> Json:
    value = {} if operation.value is None else {"value": operation.value}
    return {
        "at": as_duration(operation.at),
        "client": operation.client,
        "operation": {operation.kind: {"key": operation.key, **value}},
    }


async def main() -> None:
    if os.getpid() != 1:
        sys.exit("the player needs namespaces of its own; use `.ci/real`")
    subprocess.run(["mount", "-t", "tmpfs", "none", DISKS], check=True)
    for log in Path().glob("*.log"):
        log.unlink()
    recording = await Player(pickle.load(sys.stdin.buffer)).run()
    recording.save(Path())


if __name__ == "__main__":
    asyncio.run(main())

"""Turns one simulated run into a timetable without selectors, conditions and workloads."""

import re
from dataclasses import dataclass, field
from itertools import permutations, product

from .etcd import Etcd
from .network import Link
from .scenario import Json, Unplayable, seconds, tagged
from .system import Operation, System

# Seconds after the end of the scenario.
FINAL_QUESTIONS_AFTER = 0.7
END_AFTER = 2.0
# An operation at the time of a step would race with it, so it begins this much later.
TIE_BREAK_SECONDS = 0.05


@dataclass
class Step:
    at: float
    kind: str
    options: Json


@dataclass
class Plan:
    file: Json
    system: System
    # Everything happens this many seconds later than in the file, when the servers have settled.
    shift: float
    end: float
    steps: list[Step] = field(default_factory=list)
    operations: list[Operation] = field(default_factory=list)


def make_plan(file: Json, system: System, events: list[Json], shift: float) -> Plan:
    end = shift + seconds(file["duration"])
    planner = Planner(Plan(file, system, shift, end + END_AFTER))
    for event in events:
        planner.on_event(event)
    planner.now = end + FINAL_QUESTIONS_AFTER
    for host in system.hosts.values():
        for line in system.final_questions(host):
            planner.add("admin", {"node": host.name, "command": line})
    plan = planner.plan
    step_times = {step.at for step in plan.steps}
    for operation in plan.operations:
        if operation.at in step_times:
            operation.at += TIE_BREAK_SECONDS
    lines = [step.options["command"] for step in plan.steps if step.kind == "admin"]
    system.prepare(lines, plan.operations)
    return plan


class Planner:
    def __init__(self, plan: Plan) -> None:
        self.plan = plan
        self.system = plan.system
        self.names = list(plan.system.hosts)
        self.now = 0.0
        # The action of the latest step, with its selectors resolved.
        self.action: tuple[str, Json] = ("", {})
        # The active faults, by the event that began them.
        self.cuts: dict[int, set[Link]] = {}
        self.partitions: dict[int, set[Link]] = {}
        self.impairments: dict[int, tuple[str, Json]] = {}

    def add(self, kind: str, options: Json) -> None:
        host = self.system.hosts.get(options.get("node"))
        if host and host.role == "client" and kind != "start":
            raise Unplayable(f"step `{kind}` for a client")
        self.plan.steps.append(Step(self.now, kind, options))

    def on_event(self, event: Json) -> None:
        self.now = self.plan.shift + event["t_ms"] / 1000
        node = event.get("node")
        match event["what"]:
            case "step":
                self.on_step(event)
            case "started" if event["incarnation"]:
                options = self.action[1]
                moves = options.get("new_address") and node in options["nodes"]
                self.add("restart", {"node": node} | ({"new_address": True} if moves else {}))
            case "started" if self.system.hosts[node].is_late:
                self.add("start", {"node": node})
            case "crashed" if event["of"] in ("machine", "process"):
                self.add("crash", {"node": node, "of": event["of"]})
            case "invoked":
                self.on_operation(node, event["operation"])
            case "fault-began" | "fault-ended":
                self.on_fault(event)

    def on_step(self, event: Json) -> None:
        action = self.plan.file["steps"][event["step"]].get("do")
        if not action:
            return
        kind, options = tagged(action)
        nodes = select(event, options.get("node") or options.get("nodes") or [])
        self.action = kind, options | {"nodes": nodes}
        match kind:
            case "admin":
                # Elections are random, so the real leader can be another server.
                if options["node"] == "leader" and isinstance(self.system, Etcd):
                    nodes = ["leader"]
                for node, line in product(nodes, self.system.lines(options["command"])):
                    self.add(kind, {"node": node, "command": line})
            case "wipe-disk":
                for node in nodes:
                    self.add(kind, {"node": node})
            case "fire":
                is_first_election = event["step"] == 0 and options["timer"] == "election"
                if not (is_first_election and isinstance(self.system, Etcd)):
                    raise Unplayable("step `fire`")
                self.system.first_leader = nodes[0]
            case "heal" if options:
                senders = select(event, options.get("from", self.names))
                receivers = select(event, options.get("to", self.names))
                self.heal(set(product(senders, receivers)), options.get("both", False))
            case "delay" | "loss":
                ends = {end: select(event, options.get(end, self.names)) for end in ("from", "to")}
                self.action = kind, options | ends

    def on_operation(self, client: str, text: str) -> None:
        match = re.fullmatch(r"(\w+) ([^ =]+)(?:=(-?\d+))?", text)
        if not match or match[1] not in self.system.operations:
            raise Unplayable(f"operation `{text.split()[0]}`")
        value = int(match[3]) if match[3] else None
        self.plan.operations.append(Operation(self.now, client, match[1], match[2], value))

    def on_fault(self, event: Json) -> None:
        fault = event.get("fault", {})
        begins = event["what"] == "fault-began"
        before = self.cut_links()
        if "paus" in fault.get("is", ""):
            self.add("pause" if begins else "resume", {"node": fault["node"]})
        elif begins:
            self.begin_fault(event["id"], fault)
        else:
            self.end_fault(event["began"])
        self.add_link_changes(before)

    def heal(self, links: set[Link], both: bool) -> None:
        """No event reports the heal of a part of a cut. Partitions stay."""
        before = self.cut_links()
        for cut in self.cuts.values():
            cut -= links | {(b, a) for a, b in links if both}
        self.add_link_changes(before)

    def add_link_changes(self, before: set[Link]) -> None:
        after = self.cut_links()
        for kind, links in ("cut", after - before), ("heal", before - after):
            for sender, receiver in sorted(links):
                self.add(kind, {"from": sender, "to": receiver})

    def begin_fault(self, began: int, fault: Json) -> None:
        match fault:
            case {"partition": groups}:
                side = {node: index for index, group in enumerate(groups) for node in group}
                pairs = permutations(self.names, 2)
                self.partitions[began] = {(a, b) for a, b in pairs if side.get(a) != side.get(b)}
            case {"cut": cut}:
                ends = (self.names if cut[end] == "all" else cut[end] for end in ("from", "to"))
                links = {(a, b) for a, b in product(*ends) if a != b}
                self.cuts[began] = links | {(b, a) for a, b in links if cut["both"]}
            case {"network": _}:
                self.impairments[began] = self.action
                self.add(*self.action)

    def end_fault(self, began: int) -> None:
        self.cuts.pop(began, None)
        self.partitions.pop(began, None)
        if self.impairments.pop(began, None):
            # `clear` ends all delays and losses, so the others begin again.
            self.add("clear", {})
            for action in self.impairments.values():
                self.add(*action)

    def cut_links(self) -> set[Link]:
        return {link for links in (self.cuts | self.partitions).values() for link in links}


def select(event: Json, selectors: str | list[str]) -> list[str]:
    """Returns the nodes that the selectors meant in this step."""
    meant = {it["word"]: it["nodes"] for it in event["meant"]}
    words = [selectors] if isinstance(selectors, str) else selectors
    return [node for word in words for node in meant.get(word, [word])]

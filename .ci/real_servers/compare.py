"""Compares a recording with the model: each real observation must occur in some seed."""

import re
from collections import Counter
from dataclasses import dataclass, field
from pathlib import Path

from .record import Record, Recording
from .scenario import Json, seconds
from .simulator import Simulator
from .system import NOT_OK

# The single results of a busier client depend on milliseconds.
OPERATIONS_MAX = 10
CLUSTER_FIELDS = re.compile(r"cluster_((?:state|slots_assigned|slots_p?fail|known_nodes|size):\w+)")


@dataclass
class Observation:
    real: str
    # The values of the model, each with its number of seeds.
    model: Counter[str] = field(default_factory=Counter)

    def agrees(self) -> bool:
        return self.real in self.model

    def __str__(self) -> str:
        values = (f"`{value}` ({count}x)" for value, count in self.model.most_common(3))
        return f"real `{self.real}`; model {', '.join(values)}"


def compare(
    simulator: Simulator, folder: Path, n_seeds: int, mutant: str | None
) -> dict[str, Observation]:
    recording = Recording.load(folder)
    real = observe(recording.record, recording)
    observations = {name: Observation(value) for name, value in real.items()}
    for seed in range(n_seeds):
        options = ["--seed", str(seed), *(["--mutant", mutant] if mutant else [])]
        events, outcome = simulator.run(str(folder / "played.json"), *options)
        model = observe(read_run(events, outcome, recording), recording)
        has_stopped = outcome["simulated_ms"] / 1000 < seconds(recording.scenario["duration"]) - 1
        for name, observation in observations.items():
            is_missing = has_stopped and model[name] != observation.real
            observation.model[model[name] + (", in a run that stops early" * is_missing)] += 1
        if all(observation.agrees() for observation in observations.values()):
            break
    return observations


def observe(record: Record, recording: Recording) -> dict[str, str]:
    """Returns the values that are judged, by name."""
    scenario = recording.scenario
    silence = "no refusal" if scenario["systems"][0]["protocol"] == "raft" else "no reply"
    values = {}
    for label, step in zip(recording.labels, scenario["steps"]):
        if admin := step["do"].get("admin"):
            values[label] = normalize_reply(admin["command"], record.replies.get(label) or silence)
    for client, count in Counter(it["client"] for it in scenario["operations"]).items():
        if count <= OPERATIONS_MAX:
            values[f"results of {client}"] = ", ".join(record.results.get(client, []))
    values["running at the end"] = " ".join(sorted(record.running))
    if record.leaders is not None:
        values["leaders at the end"] = " ".join(sorted(record.leaders))
    if record.n_lost is not None:
        values["acknowledged writes lost"] = "some" if record.n_lost else "none"
    return values


def normalize_reply(command: str, reply: str) -> str:
    """Leaves out punctuation, ports, offsets and counters."""
    text = re.sub(r'\\r\\n|["\[\],]|\(error\)|:6379', " ", reply)
    match command.upper(), text.split():
        case "CLUSTER INFO", _ if "cluster_state" in text:
            return " ".join(CLUSTER_FIELDS.findall(text))
        case "ROLE", ["master", _, *replicas]:
            return " ".join(["master", *sorted(replicas[::3])])
        case "ROLE", ["slave", master, _, state, _]:
            # A replica without a link cycles through the other states.
            return f"slave {master} {state if state == 'connected' else 'unconnected'}"
    return " ".join(text.split())


def read_run(events: list[Json], outcome: Json, recording: Recording) -> Record:
    servers = {it["name"] for it in recording.scenario["nodes"] if "server" in it["role"]}
    # Whether each running server leads.
    leads: dict[str, bool] = {}
    results: dict[str, list[str]] = {}
    for event in events:
        node = event.get("node")
        match event["what"]:
            case "started" | "state-changed" if node in servers:
                leads[node] = event.get("leads", False)
            case "crashed":
                leads.pop(node, None)
            case "finished" if event["ending"] == "ok":
                values = re.findall(r"-?\d+", event["answer"])
                results.setdefault(node, []).append(" ".join(["ok", *values]))
            case "finished":
                results.setdefault(node, []).append(NOT_OK)
    return Record(
        replies=read_replies(events, recording),
        results=results,
        running=list(leads),
        leaders=[node for node in leads if leads[node]],
        n_lost=outcome["measurements"].get("acknowledged_writes_lost", 0),
    )


def read_replies(events: list[Json], recording: Recording) -> dict[str, str | None]:
    replies: dict[str, str | None] = {}
    # The label and the text of each command without a reply, by node and by event.
    pending: dict[str, dict[int, tuple[str, str]]] = {}
    for event in events:
        match event:
            case {"what": "step", "did": "admin", "step": index}:
                line = recording.scenario["steps"][index]["do"]["admin"]["command"]
                for node in (node for meant in event["meant"] for node in meant["nodes"]):
                    pending.setdefault(node, {})[event["id"]] = recording.labels[index], line
            case {"what": "started", "node": node}:
                pending.pop(node, None)
            case {"what": "fact", "node": node, "details": details}:
                echo, _, reply = details.removeprefix("text=").partition(" => ")
                commands = pending.get(node, {})
                cause = find_command(commands, event.get("cause"), echo if reply else "")
                if cause is not None:
                    label, _ = commands.pop(cause)
                    replies[label] = reply or echo.rpartition("why=")[2]
    return replies


def find_command(pending: dict[int, tuple[str, str]], cause: int | None, echo: str) -> int | None:
    """Returns the command of a reply. If it had to wait, another event has caused the reply."""
    lines = {event: line.upper() for event, (_, line) in pending.items()}
    # The model can spell the arguments differently.
    for prefix in echo.upper(), echo.upper().partition(" ")[0]:
        if fitting := [event for event, line in lines.items() if line.startswith(prefix)]:
            return cause if cause in fitting else fitting[0 if echo else -1]
    return cause if cause in pending else None

"""Reads scenario files, and refuses the fields that cannot be played."""

import random
import re
from collections.abc import Iterable, Iterator
from typing import Any

Json = Any

PROTOCOLS = {"redis-replication", "redis-sentinel", "redis-cluster", "raft"}
NODES_MAX = 30
# The files of the servers are in memory, which can stand for a fast disk only.
SYNC_SECONDS_MAX = 0.02
UNITS = {"us": 1e-6, "ms": 1e-3, "s": 1, "min": 60}
DURATION = re.compile(r"([\d.]+) ?(us|ms|s|min)")

FIELDS = """$schema format name family title lesson seed systems nodes network disk duration steps
    workload operations expect figure variants charts events_max tags translations""".split()
SYSTEM_FIELDS = ["name", "title", "protocol", "config", "expect"]
ACTIONS = {
    "admin": ["node", "command"],
    "clear": [],
    "client": ["client", "operation"],
    "crash": ["node", "nodes", "of"],
    "cut": ["from", "to", "both"],
    "delay": ["from", "to", "takes"],
    "fire": ["node", "timer"],
    "heal": ["from", "to", "both"],
    "loss": ["from", "to", "rate"],
    "partition": ["groups"],
    "pause": ["node", "nodes"],
    "recover": ["node", "nodes", "within"],
    "restart": ["node", "nodes", "new_address"],
    "resume": ["node", "nodes"],
    "start": ["node"],
    "wipe-disk": ["node", "nodes"],
}


class Unplayable(Exception):
    """Real servers cannot play the scenario. The arguments are the reasons."""


def seconds(duration: str) -> float:
    match = DURATION.fullmatch(duration)
    if not match:
        raise Unplayable(f"duration `{duration}`")
    return float(match[1]) * UNITS[match[2]]


def as_duration(time: float) -> str:
    return f"{round(time * 1000)}ms"


def delay_bounds(delay: Json) -> tuple[float, float]:
    match delay:
        case str(fixed) | {"fixed": fixed}:
            return seconds(fixed), seconds(fixed)
        case {"uniform": {"min": shortest, "max": longest}}:
            return seconds(shortest), seconds(longest)
    raise Unplayable(f"delay `{tagged(delay)[0]}`")


def draw_delay(delay: Json) -> float:
    return random.uniform(*delay_bounds(delay))


def tagged(value: Json) -> tuple[str, Json]:
    """Splits an object with one field, such as an action or a role, into kind and options."""
    [(kind, options)] = value.items()
    return kind, options


def flatten(settings: Json, prefix: str = "") -> dict[str, Json]:
    """Joins the names of nested settings with dots."""
    flat = {}
    for name, value in settings.items():
        if isinstance(value, dict):
            flat.update(flatten(value, f"{prefix}{name}."))
        else:
            flat[prefix + name] = value
    return flat


def unknown_fields(parent: str, fields: Iterable[str], known: Iterable[str]) -> list[str]:
    return [f"field `{parent}{name}`" for name in sorted(set(fields) - set(known))]


def implies_proxy(run: Json) -> bool:
    """Whether the run of a failure file depends on `network.proxied`, its default up to 0.1.5."""
    actions = [step.get("do") or {} for step in run.get("steps", [])]
    links = [action[kind] for action in actions for kind in ("cut", "heal") if action.get(kind)]
    return "proxied" not in run.get("network", {}) and not all(it.get("both") for it in links)


def normalize(file: Json, variant: str, system_name: str | None) -> Json:
    """Returns the scenario with its variant applied, one system, and one entry for each node."""
    if variant:
        apply_variant(file, variant)
    for system in file["systems"]:
        if system["protocol"] in PROTOCOLS and system_name in (None, system["name"]):
            break
    else:
        raise Unplayable("no system of Redis or etcd")
    name = system["name"]
    steps = [step for step in file.get("steps", []) if name in step.get("only", [name])]
    groups = system.pop("nodes", None) or file["nodes"]
    nodes = [node for group in groups for node in expand_group(group)]
    return file | {"systems": [system], "nodes": nodes, "steps": steps}


def apply_variant(file: Json, name: str) -> None:
    variant = next((it for it in file.get("variants", []) if it["name"] == name), None)
    if variant is None:
        raise Unplayable(f"unknown variant `{name}`")
    if variant.get("mutant"):
        raise Unplayable("variant with a mutant")
    for path, value in variant.get("set", {}).items():
        for root in file["systems"] if path.startswith("config") else [file]:
            try:
                assign(root, path, value)
            except (AttributeError, LookupError, TypeError, ValueError) as error:
                raise Unplayable(f"variant that sets `{path}`") from error
    if isinstance(file.get("nodes"), int):
        raise Unplayable("variant that sets the number of nodes")


def assign(parent: Json, path: str, value: Json) -> None:
    first, _, rest = path.partition(".")
    key = int(first) if isinstance(parent, list) else first
    if rest:
        assign(parent[key] if isinstance(key, int) else parent.setdefault(key, {}), rest, value)
    elif value is None and isinstance(parent, dict):
        parent.pop(key, None)
    else:
        parent[key] = value


def expand_group(group: Json) -> list[Json]:
    if "count" in group:
        names = [f"{group.get('prefix', 'n')}{index + 1}" for index in range(group["count"])]
    else:
        names = group.get("names") or [group["name"]]
    common = {key: group[key] for key in group if key not in ("count", "prefix", "names")}
    return [common | {"name": name} for name in names]


def obstacles(file: Json) -> Iterator[str]:
    """Yields the reasons for which no real system can play a normalized scenario."""
    yield from unknown_fields("", filter(file.get, file), FIELDS)
    yield from unknown_fields("systems.", file["systems"][0], SYSTEM_FIELDS)
    network = {name: it for name, it in file.get("network", {}).items() if it != "0%"}
    yield from unknown_fields("network.", network, ["delay", "loss", "proxied"])
    if network.get("proxied"):
        yield "`network.proxied` is true"
    if "delay" in network:
        delay_bounds(network["delay"])
    if disk := file.get("disk"):
        yield from unknown_fields("disk.", disk, ["sync"])
        if delay_bounds(disk["sync"])[1] > SYNC_SECONDS_MAX:
            yield "slow disk"
    if len(file["nodes"]) > NODES_MAX:
        yield f"more than {NODES_MAX} nodes"
    for node in file["nodes"]:
        yield from unknown_fields("nodes.", node, ["name", "role", "late", "place"])
    for kind, options in (tagged(step["do"]) for step in file["steps"] if step.get("do")):
        if kind in ACTIONS:
            yield from unknown_fields(f"{kind}.", options, ACTIONS[kind])
        else:
            yield f"step `{kind}`"
        if kind == "delay":
            delay_bounds(options["takes"])

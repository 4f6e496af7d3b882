#!/usr/bin/env python3
"""Writes the folder of a release with the program of that release.

Usage: record.py PROGRAM CHECKOUT FOLDER

CHECKOUT is the source of the release: it has the recording, the history and the generated pages.
"""

import json
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator, Mapping
from pathlib import Path
from typing import Any

PROGRAM, CHECKOUT, FOLDER = (Path(argument).resolve() for argument in sys.argv[1:4])
TESTDATA = CHECKOUT / "scenarios/tests/testdata"

# Short runs that use most parts of the format. A release contributes those that it has.
SCENARIOS = """split-brain raft-three-rooms raft-disk-lies raft-leadership-transfer raft-pause-and-lease
    raft-read-paths txn3-partition-diverges txn2-deadlock quorum-new-old-inversion
    zab-minority-proposal cap-two-node-choice rcl-moved-redirect kafka-idempotent-producer
    es-refresh-visibility vrrp-failover-timing mvcc-write-skew qjm-deposed-stale-read
    hbase-paused-regionserver registry-cp-partition""".split()
FAILING = "raft-figure8-indirect-commit --mutant commit-old-term"
SHRUNK = "txn3-partition-diverges"
SWEPT = "raft-pause-and-lease"
# Failures of more systems, some of which depend on a setting, a command or a selector. Each is the first one of a sweep.
MORE_FAILURES = {
    "blocking-repair": "quorum-chaos --set config.reads=blocking-repair --set config.read_quorum=1 --set config.write_quorum=3",
    "followers": "raft-lease-survives-a-restart --mutant votes-in-lease",
    "force-new-cluster": "raft-etcd-force-new-cluster",
    "kafka": "templates/kafka.json --set config.acks=1",
    "proxied": "zab-client-returns --set network.proxied=true --mutant accept-ahead-client",
    "redis-cluster": "rcl-async-failover-loses-writes",
    "restart-notice": "txn2-chaos@combined --set config.restart_notice=by-reply --mutant client-ignores-restart",
    "sentinel": "short/lost-write.json",
    "zab": "zab-crash-in-newleader --mutant epoch-before-log",
}
FOUND_BYTES_MAX = 8_000
RECORDING = "etcd/etcd-transfer-n3-noprevote-2.json"
ABORTED_READ = """\
{:process 0 :type :invoke :f :txn :value [[:append :x 1]]}
{:process 0 :type :fail :f :txn :value [[:append :x 1]]}
{:process 1 :type :invoke :f :txn :value [[:r :x nil]]}
{:process 1 :type :ok :f :txn :value [[:r :x [1]]]}
"""

# Scenarios in the short form: the script of the README, a script with a known limit, and random faults.
WRITE = {"at": "1s", "do": {"write": {"key": "x", "value": 1}}}
SHORT: dict[str, object] = {
    "failover": {
        "protocol": "raft",
        "nodes": 3,
        "steps": [WRITE, {"at": "2s", "do": {"crash": "leader"}}, {"at": "4s", "do": {"read": {"key": "x"}}}],
        "expect": {"operations": {"ok": 2}},
    },
    "lost-write": {
        "protocol": "sentinel",
        "steps": [
            WRITE,
            {"at": "2s", "do": {"isolate": ["leader", "c1"]}, "lasts": "6s"},
            {"at": "3s", "do": {"write": {"key": "x", "value": 2}}},
            {"at": "25s", "do": {"read": "x"}},
        ],
        "expect": {"exemptions": True},
    },
    "crashes": {"protocol": "raft", "chaos": {"kinds": "crash"}},
}

# A valid value for each kind of value in the help.
SAMPLES = {"A..B": "0..1", "I/N": "1/2", "TIME": "1s", "N": "1", "K": "1", "S": "1", "BOOL": "yes", "SHARE": "1", "WIDTH": "15cm"}

# The JSON outputs: a command, and the file that it writes if the output is not printed.
OUTPUTS = [
    ("list --family raft --format json", None),
    ("split-brain --no-files --format json", None),
    ("split-brain --no-files --export facts=-", None),
    ("split-brain --no-files --export trace=-", None),
    ("raft-elect --no-files --export perfetto=-", None),
    ("comparison.json --no-files --format json", None),
    ("replay failures/shrunk.json --no-files --format json", None),
    ("shrink failures/shrunk.json --out again.json --format json", None),
    ("shrink failures/shrunk.json --out again.json", "again.json"),
    ("why failures/shrunk.json --runs 1 --no-files --format json", None),
    (f"sweep {FAILING} --seeds 0..2 --shard 1/2 --no-files --format json", None),
    (f"sweep {FAILING} --seeds 0..2 --shard 1/2 --out shard", "shard/failing-seeds-1-of-2.jsonl"),
    ("merge summaries/summary-1-of-2.json --allow-missing --format json", None),
    ("test scenarios/split-brain.json --seeds 1 --regressions failures --no-files --format json", None),
    ("mutants scenarios/txn2-deadlock.json --seeds 1 --format json", None),
    ("check-history history.edn --model register --format json", None),
    ("check-history transactions.edn --format json", None),
    ("conform recording.json --seeds 2 --format json", None),
    ("verify raft-elect --seeds 1 --format json", None),
    ("bench raft-elect --seconds 1 --format json", None),
    ("audit deployment --seeds 2 --no-files --format json", None),
    ("audit deployment --seeds 2 --failures 2 --out audited", "audited/audit.json"),
    ("explore explore.json --no-files --format json", None),
]

# As in `it/releases/outputs.rs`: objects whose keys are data, with the number of levels of such keys.
MAPS = {"milestones": 1, "invariant_by_fault": 2, "details": 1, "args": 1}


def run(words: str, codes: tuple[int, ...] = (0, 1, 3), folder: Path = FOLDER) -> subprocess.CompletedProcess[str]:
    environment = {"PATH": os.environ["PATH"], "GIT_DIR": os.devnull}
    done = subprocess.run(
        ["partitura", *words.split()],
        executable=PROGRAM, cwd=folder, env=environment, capture_output=True, text=True, timeout=600,
    )
    assert done.returncode in codes, f"{words}: {done.stderr}"
    return done


def printed(words: str) -> Any:
    return json.loads(run(f"{words} --format json").stdout)


def write(name: str, text: str) -> None:
    (FOLDER / name).parent.mkdir(parents=True, exist_ok=True)
    (FOLDER / name).write_text(text)


def write_table(name: str, table: Mapping[str, object]) -> None:
    """One entry a line."""
    lines = (f"  {json.dumps(key)}: {json.dumps(value, ensure_ascii=False)}" for key, value in table.items())
    write(name, "{\n" + ",\n".join(lines) + "\n}\n")


def accepted(words: str) -> list[str]:
    """The values that the refusal of `?` lists."""
    refusal = run(words, codes=(0, 1, 2, 3)).stderr
    if listed := re.search(r"possible values: ([^\]]*)\]", refusal):
        return re.split(r",\s+", listed[1])
    return re.findall(r"`([^`]+)`", refusal.partition("hint: there is")[2])


def models() -> list[str]:
    """The models and workloads in the help of `check-history`, whose refusal lists none since 0.1.3."""
    table = run("check-history --help").stdout.partition("Models and their operations:")[2].partition("Consistency levels:")[0]
    own, _, workloads = table.partition("Workloads of Maelstrom")
    return re.findall(r"^  (\S+)", own, re.M) + re.findall(r"[a-z-]+", workloads.partition("\n")[2])


def record_commands() -> dict[str, dict[str, list[str]]]:
    """For each command its flags, each with all values if they are enumerated, or else a sample."""
    # Since 0.1.5, `--help` has only the common commands and flags.
    overview = run("--help-all", codes=(0, 2)).stdout or run("--help").stdout
    names = re.findall(r"^  ([a-z-]+) ", overview.split("Arguments:")[0], re.M)
    commands = {}
    for name in ["", *names]:
        flags = {}
        page = run(f"{name} --help").stdout if name else overview
        for short, flag, kind in re.findall(r"^ +(?:(-\w), )?(--[a-z-]+)(?: \[?<(.+?)>)?", page, re.M):
            if flag in ("--help", "--help-all", "--version"):
                continue
            values: list[str] = []
            if kind:
                probe = f"{name} {flag} ? --help"
                if kind in ("MODEL", "LEVEL", "FORMAT") and name == "check-history":
                    probe = f"{name} history.edn {flag} ?" + ("" if kind == "MODEL" else " --model kv")
                values = accepted(probe) or (models() if kind == "MODEL" else [SAMPLES.get(kind, "x")])
            flags.update({spelling: values for spelling in (flag, short) if spelling})
        commands[name] = flags
    commands["completions"][""] = accepted("completions ?")
    write_table("commands.json", commands)
    return commands


def mutants_of(protocol: str) -> list[str]:
    """From the generated table of the release: `mutants` itself takes minutes."""
    page = CHECKOUT / "docs/mutants.md"
    if page.exists():
        section = page.read_text().partition(f"\n## {protocol}\n")[2].partition("\n## ")[0]
        return re.findall(r"^\| `([^`]+)`", section, re.M)
    pages = "".join(path.read_text() for path in sorted(CHECKOUT.glob("**/README.md")))
    return re.findall(rf"^\| {protocol} \| `([^`]+)`", pages, re.M)


def record_names() -> list[str]:
    listed = printed("list")["scenarios"]
    write_table("catalog.json", {one["name"]: one["systems"] for one in listed})
    users: dict[str, list[str]] = {}
    for name in (one["name"] for one in listed if "@" not in one["name"]):
        source = json.loads(run(f"show {name} --source").stdout)
        if len(source["systems"]) == 1 or source["systems"][0]["protocol"] not in users:
            users.setdefault(source["systems"][0]["protocol"], []).append(name)
    names = {}
    for protocol, scenarios in users.items():
        summary = printed(f"sweep {scenarios[0]} --seeds 1 --no-files")
        summary = summary[0] if isinstance(summary, list) else summary
        invariants = summary.get("invariants") or summary["promises"]
        names[f"{protocol} invariants"] = [invariant["name"] for invariant in invariants]
        names[f"{protocol} facts"] = list(summary["milestones"])
        names[f"{protocol} mutants"] = mutants_of(protocol)
    write_table("names.json", names)
    # The program lists them in prose only.
    tables = [CHECKOUT / "reports/src" / name for name in ("format.rs", "formats/mod.rs")]
    table = next(path.read_text() for path in tables if path.exists())
    exports = re.findall(r'name: "([a-z-]+)",\s+file:', table)
    write("exports.json", json.dumps(exports) + "\n")
    return [one["name"] for one in listed]


def record_short_forms() -> list[str]:
    """Writes each scenario in both forms, and returns the files."""
    for name, source in SHORT.items():
        write(f"short/{name}.json", json.dumps(source) + "\n")
        write(f"expanded/{name}.json", run(f"show short/{name}.json --expanded").stdout)
    return [f"{form}/{name}.json" for name in SHORT for form in ("short", "expanded")]


def record_chaos_templates() -> list[str]:
    """Writes the files of `new SYSTEM --chaos`, which users keep in their repositories."""
    names = sorted(path.stem for path in (CHECKOUT / "scenarios/templates/chaos").glob("*.json"))
    for name in names:
        write(f"templates/{name}.json", run(f"new {name} --chaos --out -").stdout)
    return [f"templates/{name}.json" for name in names]


def result_of(argument: str) -> dict[str, object]:
    outcome = printed(f"{argument} --no-files")[0]
    results = outcome.get("invariants") or outcome["promises"]
    return {
        "expectation": outcome["expectation"],
        "violated": [result["name"] for result in results if result["status"] in ("violated", "broken")],
        "operations": outcome["operations"],
    }


def record_scenarios(catalog: list[str], further_files: list[str]) -> None:
    """The files, and what the release made of each variant."""
    runs = {file: result_of(file) for file in further_files}
    for name in (name for name in SCENARIOS if name in catalog):
        write(f"scenarios/{name}.json", run(f"show {name} --source").stdout)
        for label in (label for label in catalog if label.split("@")[0] == name):
            argument = label.replace(name, f"scenarios/{name}.json", 1)
            runs[argument] = result_of(argument)
    write_table("runs.json", runs)


def record_edited_figure(scratch: Path) -> None:
    """Edits a figure as its author does: deletes a caption, rewords one, and adds one from the comments."""
    run(f"short/lost-write.json --no-files --edit-figure {scratch}/edited.json")
    words = {"fault": "The network splits.", "promoted": "A second master appears."}
    lines = []
    deleted = []
    for line in (scratch / "edited.json").read_text().splitlines():
        event = line.partition('"event": "')[2].partition('"')[0]
        if event == "demoted":
            deleted.append(line.partition("// ")[2])
        elif event in words:
            lines.append(line.replace("// {", "{").replace('"say": ""', f'"say": "{words[event]}"'))
        else:
            lines.append(line)
    write("figure/edited.json", "\n".join(lines) + "\n")

    svg = run("figure/edited.json --no-files --export svg=-").stdout
    assert deleted and not any(text in svg for text in deleted)
    assert all(text in svg for text in words.values())
    write_table("figure/captions.json", {"written": list(words.values()), "deleted": deleted})


def record_failures_and_summaries(scratch: Path) -> None:
    run(f"sweep {FAILING} --seeds 1 --out {scratch}/failing")
    write("failures/found.json", sorted(scratch.glob("failing/failures/*.json"))[0].read_text())
    run(f"shrink {SHRUNK} --seed 0 --out {scratch}/shrunk.json")
    write("failures/shrunk.json", (scratch / "shrunk.json").read_text())
    for shard in (1, 2):
        run(f"sweep {SWEPT} --seeds 4 --shard {shard}/2 --out {scratch}/shards")
        name = f"summary-{shard}-of-2.json"
        write(f"summaries/{name}", (scratch / "shards" / name).read_text())
    merged = run("merge summaries/summary-1-of-2.json summaries/summary-2-of-2.json --format json")
    write("summaries/merged.json", merged.stdout)


def record_more_failures(scratch: Path) -> None:
    for name, words in MORE_FAILURES.items():
        run(f"sweep {words} --set expect={{}} --seeds 100 --fail-fast --out {scratch}/{name}", codes=(1,))
        minimized = sorted(scratch.glob(f"{name}/failures/*-shrunk.json"))[0]

        # Minimizing can remove the very setting that the file is meant to keep.
        found = minimized.with_name(minimized.name.replace("-shrunk", ""))
        write(f"more-failures/{name}.json", (found if found.stat().st_size < FOUND_BYTES_MAX else minimized).read_text())


def record_annotated_summaries(scratch: Path) -> None:
    """Summaries with the cause of a violation, with a known failure, and of a sweep that was reused."""
    causes = {"known-limit": MORE_FAILURES["sentinel"], "setting": "raft-read-paths@local"}
    for name, words in causes.items():
        write(f"summaries/{name}.json", run(f"sweep {words} --set expect={{}} --seeds 2 --no-files --format json", codes=(1,)).stdout)

    (scratch / "regressions").mkdir()
    shutil.copy(FOLDER / "more-failures/sentinel.json", scratch / "regressions")
    run("replay regressions/sentinel.json --accept --no-files", folder=scratch)
    run("test raft-elect --seeds 1 --regressions regressions --out known", codes=(0,), folder=scratch)
    write("summaries/known-failure.json", (scratch / "known/summary.json").read_text())

    for _ in range(2):
        run("sweep raft-elect --seeds 2 --out reused", folder=scratch)
    write("summaries/reused.json", (scratch / "reused/summary.json").read_text())


def keys(value: object, path: str = "", levels: int = 0) -> Iterator[str]:
    """The paths of all values, each with its JSON type."""
    # The scenario in a failure file is an input.
    if isinstance(value, dict) and path != ".run":
        for key, inner in value.items():
            yield from keys(inner, f"{path}.{'*' if levels else key}", levels - 1 if levels else MAPS.get(key, 0))
    elif isinstance(value, list):
        for inner in value:
            yield from keys(inner, f"{path}[]")
    kinds: dict[type, str] = {dict: "object", list: "array", str: "string", bool: "boolean", type(None): "null"}
    if path:
        yield f"{path}: {kinds.get(type(value), 'number')}"


def record_outputs(commands: Mapping[str, object], scratch: Path) -> None:
    if "audit" in commands:
        shutil.copytree(CHECKOUT / "scenarios/examples/deployment", FOLDER / "deployment")
        shutil.copy(CHECKOUT / "scenarios/examples/explore/commit.json", FOLDER / "explore.json")
    source = json.loads((FOLDER / "scenarios/split-brain.json").read_text())
    source["systems"] = [{**source["systems"][0], "name": name} for name in ("one", "two")]
    del source["variants"]
    write("comparison.json", json.dumps(source) + "\n")
    copy = shutil.copytree(FOLDER, scratch / "copy")
    outputs = []
    for command, file in OUTPUTS:
        if command.split()[0] in ("audit", "explore") and "audit" not in commands:
            continue
        text = run(command, folder=copy).stdout
        text = (copy / file).read_text() if file else text
        try:
            values = [json.loads(text)]
        except json.JSONDecodeError:
            values = [json.loads(line) for line in text.splitlines()]
        found = sorted({key for value in values for key in keys(value)})
        outputs.append({"command": command, "file": file, "keys": found})
    write("outputs.json", "[\n" + ",\n".join(f"  {json.dumps(output)}" for output in outputs) + "\n]\n")


def record_translation() -> None:
    """A scenario with a title of its own, and the entries that `untranslated` asks for."""
    source = json.loads(run("show raft-elect --source").stdout)
    source.update(title="Five servers choose one of them", lesson="A majority decides.", variants=[])
    source["translations"] = {"zh": {source["lesson"]: "多数派说了算。"}}
    write("translation/scenario.json", json.dumps(source, ensure_ascii=False) + "\n")
    entries = run("untranslated translation/scenario.json --lang zh").stdout
    assert json.loads(entries) == {source["title"]: ""}, entries
    write("translation/zh.json", entries.replace('""', '"五台服务器从中选出一台"'))


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as listener:
        return int(listener.getsockname()[1])


def record_servers(scratch: Path) -> None:
    """What `audit --save` keeps of a master, a replica and three Sentinels, and the audit of that file."""
    master, replica, *sentinels = (free_port() for _ in range(5))
    lines = {master: "repl-diskless-sync-delay 0\nmin-replicas-to-write 1", replica: f"replicaof 127.0.0.1 {master}"}
    for port in sentinels:
        lines[port] = f"sentinel monitor shop 127.0.0.1 {master} 2\nsentinel down-after-milliseconds shop 3000"
    processes = []
    try:
        for port, text in lines.items():
            config = scratch / f"{port}.conf"
            config.write_text(f"bind 127.0.0.1\nport {port}\ndbfilename {port}.rdb\n{text}\n")
            mode = ["--sentinel"] if port in sentinels else []
            processes.append(subprocess.Popen(["redis-server", str(config), *mode], cwd=scratch, stdout=subprocess.DEVNULL))
        # A Sentinel asks its master for replicas every 10 s.
        time.sleep(12)
        run(f"audit redis://127.0.0.1:{sentinels[0]} --seeds 1 --no-files --save servers.json")
    finally:
        for process in processes:
            process.terminate()
            process.wait()
    write("servers-audit.json", json.dumps(printed("audit servers.json --seeds 2 --no-files")) + "\n")


def defaults(schema: object, path: str = "") -> dict[str, object]:
    """Returns the default of each field of a schema. A path does not name alternatives."""
    found: dict[str, object] = {}
    if isinstance(schema, list):
        for alternative in schema:
            found |= defaults(alternative, path)
    if isinstance(schema, dict):
        for key, inner in schema.items():
            if key == "default":
                found[path] = inner
            else:
                found |= defaults(inner, path if key.endswith("Of") else f"{path}/{key}")
    return found


FOLDER.mkdir()
write_table("defaults.json", defaults(json.loads(run("schema").stdout)))
shutil.copy(TESTDATA / "recordings" / RECORDING, FOLDER / "recording.json")
shutil.copy(TESTDATA / "histories/stale-read.edn", FOLDER / "history.edn")
write("transactions.edn", ABORTED_READ)
with tempfile.TemporaryDirectory() as scratch:
    commands = record_commands()
    short_forms = record_short_forms() if "--expanded" in commands["show"] else []
    templates = record_chaos_templates() if "--chaos" in commands.get("new", {}) else []
    record_scenarios(record_names(), short_forms + templates)
    if "--edit-figure" in commands[""]:
        record_edited_figure(Path(scratch))
    record_failures_and_summaries(Path(scratch))
    record_more_failures(Path(scratch))
    record_annotated_summaries(Path(scratch))
    # The keys of JSON outputs are stable since format 2.
    if "upgrade" in commands:
        record_outputs(commands, Path(scratch))
    if "untranslated" in commands:
        record_translation()
    if "--save" in commands.get("audit", {}):
        record_servers(Path(scratch))

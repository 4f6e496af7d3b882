"""Plays scenarios on real Redis and etcd, and compares the results with the models.

Exit codes: 0 no repeated difference; 1 a repeated difference; 2 a play has failed, or a scenario
cannot be played. `--catalog` skips those that cannot be played.
"""

import argparse
import json
import os
import shutil
import sys
from collections import Counter
from concurrent.futures import ThreadPoolExecutor, as_completed
from pathlib import Path

from . import generate
from .check import Checker, Result, Verdict, short_name
from .simulator import Simulator


def positive(text: str) -> int:
    if int(text) < 1:
        raise argparse.ArgumentTypeError("must be at least 1")
    return int(text)


def executable(name: str) -> str:
    if path := shutil.which(name):
        return os.path.abspath(path)
    raise argparse.ArgumentTypeError(f"`{name}` is not an executable file")


def command_line() -> argparse.ArgumentParser:
    parser = argparse.ArgumentParser(prog=".ci/real", description=__doc__)
    add = parser.add_argument

    def add_count(name: str, default: int, text: str) -> None:
        add(name, type=positive, default=default, metavar="N", help=f"{text} [default: {default}]")

    add("program", type=executable, help="The simulator")
    add("scenarios", nargs="*", help="NAME or FILE, optionally with @VARIANT")
    add("--catalog", action="store_true", help="Also play the playable catalog")
    add_count("--generated", 0, "Also play this many scenarios with random faults")
    add_count("--commands", 0, "Also play this many random commands")
    add("--first-seed", type=int, default=0, metavar="N", help="Seed of the first random scenario")
    add("--system", metavar="NAME", help="System to play [default: the first of Redis or Raft]")
    add("--server", type=executable, metavar="FILE", help="Another redis-server or etcd")
    add("--mutant", metavar="NAME", help="Compare with a mutant of the model")
    add("--shift", type=float, metavar="SECONDS", help="Time for the servers to settle")
    add_count("--seeds", 30, "Seeds of the model in which an observation can occur")
    add_count("--plays", 3, "Plays in which a difference must occur")
    add_count("--jobs", 8, "Scenarios that are played side by side")
    add("--out", type=Path, default="target/real", metavar="DIR", help="[default: target/real]")
    add("--reuse", action="store_true", help="Use the recordings in DIR instead of playing again")
    return parser


def write_generated(arguments: argparse.Namespace) -> list[str]:
    paths = []
    for scenario in [
        *generate.with_faults(arguments.generated, arguments.first_seed),
        *generate.with_commands(arguments.commands, arguments.first_seed),
    ]:
        path = arguments.out / f"{scenario['name']}.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(json.dumps(scenario, indent=1))
        paths.append(str(path))
    return paths


def check_all(checker: Checker, scenarios: list[str], n_jobs: int) -> list[Result]:
    results = []
    pool = ThreadPoolExecutor(n_jobs)
    try:
        for future in as_completed([pool.submit(checker.check, it) for it in scenarios]):
            result = future.result()
            heading = f"{short_name(result.name)}: {result.verdict.value} ({result.remark})"
            print(heading, *result.differences, sep="\n    ", flush=True)
            results.append(result)
    finally:
        pool.shutdown(cancel_futures=True)
    return results


def main() -> int:
    parser = command_line()
    arguments = parser.parse_intermixed_args()
    simulator = Simulator(arguments.program)
    required = arguments.scenarios + write_generated(arguments)
    scenarios = list(dict.fromkeys(required + (simulator.catalog() if arguments.catalog else [])))
    if not scenarios:
        parser.error("expected a scenario, `--catalog`, `--generated` or `--commands`")
    if len(set(map(short_name, scenarios))) < len(scenarios):
        parser.error("the scenarios must have different file names")
    checker = Checker(
        simulator,
        out=arguments.out,
        system=arguments.system,
        server=arguments.server,
        mutant=arguments.mutant,
        shift=arguments.shift,
        n_seeds=arguments.seeds,
        n_plays=arguments.plays,
        reuses=arguments.reuse,
    )
    results = check_all(checker, scenarios, arguments.jobs)
    counts = Counter(result.verdict for result in results)
    print(", ".join(f"{verdict.value}: {counts[verdict]}" for verdict in Verdict))
    refused = {result.name for result in results if result.verdict is Verdict.REFUSED}
    if counts[Verdict.FAILED] or refused.intersection(required):
        return 2
    return 1 if counts[Verdict.DIFFERS] else 0


if __name__ == "__main__":
    sys.exit(main())

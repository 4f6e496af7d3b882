#!/usr/bin/env python3
"""Runs a sweep on Ray and exits with the result of `partitura merge`.

RAY_ADDRESS selects the cluster; without one, Ray starts on this machine. All nodes need
`partitura` on their PATH, and scenario files at the same path. Results return through Ray.
"""

import argparse
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import ray


class Killed(Exception):
    """A signal ended the shard, for example because it ran out of memory."""


@ray.remote(num_cpus=1, max_retries=2, retry_exceptions=[Killed])
def run_shard(sweep, shard, variables):
    """Returns the exit code, the notes and the files of one shard."""
    with tempfile.TemporaryDirectory() as out:
        command = ["partitura", "sweep", *sweep, "--jobs", "1", "--shard", shard, "--out", out]
        done = subprocess.run(command, capture_output=True, text=True, env=os.environ | variables)
        if done.returncode < 0:
            raise Killed(f"signal {-done.returncode}")
        shutil.rmtree(Path(out, "blocks"), ignore_errors=True)
        paths = filter(Path.is_file, Path(out).rglob("*"))
        return done.returncode, done.stderr, {p.relative_to(out): p.read_bytes() for p in paths}


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("shards", type=int, help="number of shards")
    parser.add_argument("out", type=Path, help="output directory")
    parser.add_argument("sweep", nargs=argparse.REMAINDER, help="arguments of `partitura sweep`")
    args = parser.parse_args()
    if args.shards < 1:
        parser.error("the number of shards must be at least 1")
    for earlier in ("summary.json", "report.html"):
        (args.out / earlier).unlink(missing_ok=True)
    variables = {key: value for key, value in os.environ.items() if key == "PARTITURA_COMMIT"}
    numbers = range(1, args.shards + 1)
    pending = {run_shard.remote(args.sweep, f"{n}/{args.shards}", variables): n for n in numbers}
    summaries = []
    while pending:
        [task], _ = ray.wait(list(pending))
        folder = args.out / f"shard-{pending.pop(task)}"
        try:
            code, notes, files = ray.get(task)
        except ray.exceptions.RayError as error:
            print(f"{folder.name} has no result: {error}", file=sys.stderr)
            continue
        sys.stderr.write(notes)
        summary = [folder / name for name in files if str(name).startswith("summary-")]
        if not summary:  # Invalid input or a crash.
            return code or 2
        for name, content in files.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_bytes(content)
        summaries += summary
    merge = ["partitura", "merge", *summaries, "--allow-missing", "--out", args.out]
    return subprocess.call(merge)


if __name__ == "__main__":
    sys.exit(main())

"""Runs the simulator."""

import json
import re
import subprocess
import tempfile
from dataclasses import dataclass
from pathlib import Path

from .scenario import PROTOCOLS, Json, Unplayable, implies_proxy

# Most lines of a trace are messages and timers. Parsing them would take longer than the run.
COARSE_EVENTS = [
    re.compile(rb'what":"(step|started|crashed|fault-\w+|invoked|finished|state-changed)"'),
    re.compile(rb'name":"(reply|admin-refused)"'),
]


@dataclass
class Simulator:
    program: str

    def output(self, *arguments: str) -> Json:
        result = subprocess.run([self.program, *arguments], capture_output=True, text=True)
        if not result.stdout:
            raise Unplayable(f"the simulator refuses it: {result.stderr.strip()}")
        return json.loads(result.stdout)

    def catalog(self) -> list[str]:
        scenarios = self.output("list", "--format", "json")["scenarios"]
        return [it["name"] for it in scenarios if PROTOCOLS.intersection(it["protocols"])]

    def source(self, name: str) -> Json:
        """Returns the scenario of the catalog, of a scenario file or of a failure file."""
        if not Path(name).is_file():
            return self.output("show", name, "--source")
        try:
            file = json.loads(Path(name).read_text())
        except ValueError as error:
            raise Unplayable(f"invalid JSON: {error}") from error
        match file:
            case {"run": {"systems": _} as scenario} if implies_proxy(scenario):
                raise Unplayable("one-way cut in a failure file without `network.proxied`")
            case {"run": {"systems": _} as scenario} | ({"systems": _} as scenario):
                return scenario
        raise Unplayable("no field `systems`")

    def run(self, scenario: str, *options: str) -> tuple[list[Json], Json]:
        """Returns the coarse events and the outcome of one run."""
        with tempfile.TemporaryDirectory() as folder:
            path = Path(folder, "trace")
            outputs = ["--no-files", "--format", "json", "--export", f"trace={path}"]
            outcomes = self.output("run", scenario, *outputs, *options)
            trace = path.read_bytes()
        matches = (match for pattern in COARSE_EVENTS for match in pattern.finditer(trace))
        starts = sorted({trace.rfind(b"\n", 0, match.start()) + 1 for match in matches})
        events = [json.loads(trace[start : trace.index(b"\n", start)]) for start in starts]
        return events, outcomes[0]

"""Checks one scenario: plans it, plays it, and plays it again while it differs."""

import json
from dataclasses import dataclass, field
from enum import Enum
from pathlib import Path

from .compare import compare
from .etcd import Etcd
from .plan import Plan, make_plan
from .player import play
from .record import Recording
from .redis import Redis
from .scenario import Unplayable, normalize, obstacles
from .simulator import Simulator


class Verdict(Enum):
    AGREES = "agrees"
    # Each play has a difference, but none is common to all.
    VARIES = "varies"
    DIFFERS = "differs"
    REFUSED = "cannot be played"
    FAILED = "failed"


@dataclass
class Result:
    name: str
    verdict: Verdict
    remark: str
    differences: list[str] = field(default_factory=list)


def short_name(scenario: str) -> str:
    return Path(scenario).name.replace(".json", "")


@dataclass
class Checker:
    """The fields are options of the command line."""

    simulator: Simulator
    out: Path
    system: str | None
    server: str | None
    mutant: str | None
    shift: float | None
    n_seeds: int
    n_plays: int
    reuses: bool

    def check(self, scenario: str) -> Result:
        try:
            return self.judge(scenario)
        except Unplayable as reasons:
            return Result(scenario, Verdict.REFUSED, ", ".join(reasons.args))
        except Exception as error:
            # The other scenarios go on, and the exit code is not that of a difference.
            return Result(scenario, Verdict.FAILED, f"{type(error).__name__}: {error}")

    def judge(self, scenario: str) -> Result:
        plan = self.plan(scenario)
        repeated: list[str] = []
        for number in range(1, self.n_plays + 1):
            folder = self.out / short_name(scenario) / f"play-{number}"
            if not (self.reuses and (folder / "real.json").exists()):
                play(plan, folder)
            recording = Recording.load(folder)
            remark = f"{recording.version}, play {number}, up to {recording.lateness:.2f} s late"
            seen = compare(self.simulator, folder, self.n_seeds, self.mutant)
            lines = (f"{' ' if it.agrees() else '!'} {name}: {it}\n" for name, it in seen.items())
            (folder / "comparison.txt").write_text("".join(lines))
            differing = [name for name, observation in seen.items() if not observation.agrees()]
            repeated = [name for name in differing if number == 1 or name in repeated]
            if not repeated:
                return Result(scenario, Verdict.VARIES if differing else Verdict.AGREES, remark)
        return Result(scenario, Verdict.DIFFERS, remark, [f"{it}: {seen[it]}" for it in repeated])

    def plan(self, scenario: str) -> Plan:
        name, separator, variant = scenario.partition("@")
        source = json.dumps(self.simulator.source(name))
        file = normalize(json.loads(source), variant, self.system)
        [chosen] = file["systems"]
        system = Etcd(file) if chosen["protocol"] == "raft" else Redis(file)
        system.program = self.server or system.program
        if reasons := sorted({*obstacles(file), *system.obstacles()}):
            raise Unplayable(*reasons)
        path = self.out / short_name(scenario) / "source.json"
        path.parent.mkdir(parents=True, exist_ok=True)
        if not path.exists() or path.read_text() != source:
            for outdated in path.parent.glob("play-*/real.json"):
                outdated.unlink()
            path.write_text(source)
        arguments = [f"{path}{separator}{variant}", "--system", chosen["name"]]
        if self.mutant:
            # Refuses an unknown mutant before the play.
            self.simulator.run(*arguments, "--mutant", self.mutant)
        events, _ = self.simulator.run(*arguments)
        shift = system.settling_seconds if self.shift is None else self.shift
        return make_plan(file, system, events, shift)

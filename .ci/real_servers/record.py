"""What a real or a simulated run has shown."""

import json
from dataclasses import asdict, dataclass, field
from pathlib import Path

from .scenario import Json


@dataclass
class Record:
    # By the label of the command.
    replies: dict[str, str | None] = field(default_factory=dict)
    # By client, in the order of its operations.
    results: dict[str, list[str]] = field(default_factory=dict)
    running: list[str] = field(default_factory=list)
    # `None` stands for something that was not observed.
    leaders: list[str] | None = None
    n_lost: int | None = None


@dataclass
class Recording:
    """One play on real servers."""

    version: str
    # The scenario with the times at which its steps really happened.
    scenario: Json
    # For each of those steps, a name that is the same in each play.
    labels: list[str]
    record: Record
    # The longest delay of a step, in seconds.
    lateness: float

    def save(self, folder: Path) -> None:
        (folder / "played.json").write_text(json.dumps(self.scenario, indent=1))
        (folder / "real.json").write_text(json.dumps(asdict(self), indent=1))

    @staticmethod
    def load(folder: Path) -> "Recording":
        fields = json.loads((folder / "real.json").read_text())
        return Recording(**fields | {"record": Record(**fields["record"])})

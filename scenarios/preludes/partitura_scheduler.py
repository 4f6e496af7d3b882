"""The part of the prelude for Python that talks to Partitura, and decides which thread runs."""

from __future__ import annotations

import _thread
import math
import os
from collections.abc import Callable
from os import read as real_read
from select import select as real_select
from subprocess import Popen

MICROSECOND = 10**3
MILLISECOND = 10**6
SECOND = 10**9
# After this many waits without an input, each poll takes time. A loop would stop the clock.
POLLS_MAX = 100
# After this many readings of the clock without an input, the next one takes a millisecond.
READINGS_MAX = 1000


def identify_pipes() -> str:
    """Returns a text that is equal in processes that share their stdin and stdout."""
    return f"{os.fstat(0).st_ino}:{os.fstat(1).st_ino}"


class Simulator:
    """Reads the real stdin, and writes the marks."""

    def __init__(self) -> None:
        self.now = int(os.environ["PARTITURA_NOW"])
        # Whether the first line has been read, by this process or its parent.
        self.has_begun = os.environ["PARTITURA_PRELUDE"].startswith("taken")
        # What has been read from the real stdin, and not yet processed.
        self.received = b""
        # A message waits here for the timers that are due.
        self.undelivered = b""
        # What the program has yet to read.
        self.input = bytearray()
        self.children: list[Popen[bytes]] = []
        # The program may redirect its stdout.
        self.output = os.dup(1)

    def advance(self, due: float) -> None:
        """Does the next thing that can wake a thread. `due` is the time of the next timer."""
        if self.undelivered:
            self.input += self.undelivered
            self.undelivered = b""
        elif self.children:
            self.await_child(self.children.pop())
        else:
            if self.has_begun:
                self.write_mark("idle" if due == math.inf else f"idle {due}")
            self.receive()

    def await_child(self, child: Popen[bytes]) -> None:
        """Keeps a launcher from the input while its child runs."""
        if not self.has_begun and child.stdout is None:
            child.wait()
        elif child.poll() is None:
            self.refuse("runs beside a child process")

    def receive(self) -> None:
        """Waits for a line, and sets the clock."""
        if not self.has_begun:
            self.has_begun = True
            os.environ["PARTITURA_PRELUDE"] = f"taken {identify_pipes()}"
        while b"\n" not in self.received:
            self.read_chunk()
        line, _, self.received = self.received.partition(b"\n")
        stamp, _, rest = line.partition(b",")
        self.now = int(stamp[len(b'{"now":') :].rstrip(b"}"))
        if rest:
            self.undelivered = b"{" + rest + b"\n"

    def read_chunk(self) -> None:
        try:
            chunk = real_read(0, 1 << 16)
        except BlockingIOError:
            real_select([0], [], [])
            return
        if not chunk:
            os._exit(0)
        self.received += chunk

    def write_mark(self, text: str) -> None:
        try:
            os.write(self.output, f"\x1e{text}\n".encode())
        except BlockingIOError:
            real_select([], [self.output], [])
            self.write_mark(text)

    def refuse(self, cause: str) -> None:
        """Ends a program that the clock cannot run. The cause continues "the program ..."."""
        if not self.has_begun:
            self.receive()
        self.write_mark(f"unsupported {cause}")
        os._exit(2)


class Waiter:
    """A thread that can continue once a condition holds, or at the time `due`."""

    def __init__(self, is_ready: Callable[[], bool], due: float = math.inf) -> None:
        self.is_ready = is_ready
        self.due = due
        self.turn = _thread.allocate_lock()
        self.turn.acquire()


class Scheduler:
    """Decides which thread runs. Only that thread calls it."""

    def __init__(self, simulator: Simulator) -> None:
        self.simulator = simulator
        self.waiters: list[Waiter] = []
        self.last_reading = 0
        self.waits_since_input = 0
        self.readings_since_input = 0

    def read_clock(self) -> int:
        """Never repeats a value: programs make ids from the time, or loop until it changes."""
        self.readings_since_input += 1
        if self.readings_since_input > READINGS_MAX:
            self.wait(lambda: False, MILLISECOND / SECOND)
        self.last_reading = max(self.last_reading + MICROSECOND, self.simulator.now)
        return self.last_reading

    def deadline(self, seconds: float | None) -> float:
        """Returns the time at which a wait that begins now ends."""
        if seconds is None or seconds == math.inf:
            return math.inf
        if seconds == 0 and self.waits_since_input <= POLLS_MAX:
            return self.simulator.now
        start = max(self.simulator.now, self.last_reading)
        # The microsecond exceeds the rounding error of `time.time()`.
        return start + round(seconds * SECOND) + MICROSECOND

    def wait(self, is_ready: Callable[[], bool], seconds: float | None = None) -> None:
        """Lets other threads run until the condition holds, or the time has passed."""
        if seconds is not None and seconds < 0:
            raise ValueError("timeout must be non-negative")
        self.waits_since_input += 1
        waiter = Waiter(is_ready, self.deadline(seconds))
        self.waiters.append(waiter)
        self.pass_turn()
        waiter.turn.acquire()

    def pass_turn(self) -> None:
        """Of the threads that can continue, wakes the one that has waited longest."""
        while True:
            next_due = math.inf
            for waiter in self.waiters:
                if waiter.due <= self.simulator.now or waiter.is_ready():
                    self.waiters.remove(waiter)
                    waiter.turn.release()
                    return
                next_due = min(next_due, waiter.due)
            self.waits_since_input = 0
            self.readings_since_input = 0
            self.simulator.advance(next_due)

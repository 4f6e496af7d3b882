"""The prelude for Python; README.md has its protocol. Python finds it through `PYTHONPATH`.

Threads take turns: one runs until it waits, and every way to wait leads to `Scheduler.wait`.
"""

from __future__ import annotations

import _thread
import builtins
import datetime
import io
import math
import os
import queue
import random
import select
import selectors
import sys
import threading
import time
from collections.abc import Callable

# Importing `typing` would slow down each start.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

MICROSECOND = 10**3
MILLISECOND = 10**6
SECOND = 10**9
EPOCH = 1_700_000_000 * SECOND
NAME = b'"partitura-prelude"'
SLEEP = b'{"src":%s,"dest":"sim-clock","body":{"type":"sleep","ms":%d}}\n'
# After this many waits without an input, each poll takes time. A loop would stop the clock.
POLLS_MAX = 100
# After this many readings of the clock without an input, the next one takes a millisecond.
READINGS_MAX = 1000

real_select = select.select


class Simulator:
    """Reads the real stdin, and passes the messages to a pipe that takes its place."""

    def __init__(self) -> None:
        self.now = 0
        # The times of the unanswered sleeps; the earliest is last.
        self.alarms: list[float] = []
        self.undelivered = b""
        self.input = os.fdopen(os.dup(0), "rb")
        self.output = os.dup(1)
        reader, self.pipe = os.pipe()
        os.dup2(reader, 0)
        os.close(reader)
        os.set_blocking(self.pipe, False)

    def advance(self, due: float) -> None:
        """Delivers a message, or else waits for the next one, at most until the time `due`."""
        if self.undelivered and real_select([], [self.pipe], [], 0)[1]:
            self.undelivered = self.undelivered[os.write(self.pipe, self.undelivered) :]
            return
        if due < (self.alarms[-1] if self.alarms else math.inf):
            self.alarms.append(due)
            os.write(self.output, SLEEP % (NAME, math.ceil((due - self.now) / MILLISECOND)))
        line = self.input.readline()
        if not line:
            os._exit(0)
        stamp, rest = line.split(b",", 1)
        self.now = int(stamp[len(b'{"now":') :])
        if NAME in rest:
            self.alarms.pop()
        else:
            self.undelivered += b"{" + rest


class Waiter:
    """A thread that can continue once a condition holds, or at the time `due`."""

    def __init__(self, is_ready: Callable[[], bool], due: float = math.inf) -> None:
        self.is_ready = is_ready
        self.due = due
        self.turn = _thread.allocate_lock()
        self.turn.acquire()


class Scheduler:
    """Decides which thread runs. Only that thread calls it."""

    def __init__(self) -> None:
        self.waiters: list[Waiter] = []
        self.waits_since_input = 0
        self.readings_since_input = 0

    def read_time(self) -> int:
        """Returns the simulated time. It passes for a thread that reads it in a loop."""
        self.readings_since_input += 1
        if self.readings_since_input > READINGS_MAX:
            self.wait(lambda: False, MILLISECOND / SECOND)
        return simulator.now

    def wait(self, is_ready: Callable[[], bool], seconds: float | None = None) -> bool:
        """Lets other threads run until the condition holds. Returns `False` at the timeout."""
        self.waits_since_input += 1
        waiter = Waiter(is_ready)
        if seconds is not None and seconds != math.inf:
            takes_time = seconds > 0 or self.waits_since_input > POLLS_MAX
            waiter.due = simulator.now + (max(1, round(seconds * SECOND)) if takes_time else 0)
        self.waiters.append(waiter)
        self.pass_turn()
        waiter.turn.acquire()
        return is_ready()

    def pass_turn(self) -> None:
        """Of the threads that can continue, wakes the one that has waited longest."""
        while True:
            for waiter in self.waiters:
                if waiter.due <= simulator.now or waiter.is_ready():
                    self.waiters.remove(waiter)
                    waiter.turn.release()
                    return
            self.waits_since_input = 0
            self.readings_since_input = 0
            simulator.advance(min(waiter.due for waiter in self.waiters))


class Lock:
    """Replaces `threading.Lock`, on which conditions, events, queues and futures are built."""

    def __init__(self) -> None:
        self.is_locked = False

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if self.is_locked and blocking:
            scheduler.wait(lambda: not self.is_locked, None if timeout < 0 else timeout)
        was_free = not self.is_locked
        self.is_locked = True
        return was_free

    def release(self) -> None:
        if not self.is_locked:
            raise RuntimeError("release unlocked lock")
        self.is_locked = False

    def locked(self) -> bool:
        return self.is_locked

    def __enter__(self) -> bool:
        return self.acquire()

    def __exit__(self, *_exception: object) -> None:
        self.release()

    def _at_fork_reinit(self) -> None:
        self.is_locked = False


def replace(owner: object, **attributes: object) -> None:
    for name, value in attributes.items():
        setattr(owner, name, value)


def replace_threads() -> None:
    real = dict(vars(threading.Thread))
    # The threads that have not ended, each with its first turn.
    alive: dict[threading.Thread, Waiter] = {}

    def start(thread: threading.Thread) -> None:
        if thread.ident is None:
            alive[thread] = Waiter(lambda: True)
            scheduler.waiters.append(alive[thread])
        real["start"](thread)

    def bootstrap(thread: threading.Thread) -> None:
        alive[thread].turn.acquire()
        try:
            real["_bootstrap"](thread)
        finally:
            del alive[thread]
            scheduler.pass_turn()

    def is_alive(thread: threading.Thread) -> bool:
        return thread in alive or thread is threading.main_thread()

    def join(thread: threading.Thread, timeout: float | None = None) -> None:
        scheduler.wait(lambda: not is_alive(thread), timeout)

    replace(threading.Thread, start=start, _bootstrap=bootstrap, is_alive=is_alive, join=join)
    # The versions of `RLock` and `SimpleQueue` in C would wait without passing the turn.
    replace(threading, Lock=Lock, _allocate_lock=Lock, _CRLock=None)
    replace(queue, SimpleQueue=vars(queue)["_PySimpleQueue"])
    after_main_thread = vars(threading)["_register_atexit"]
    after_main_thread(scheduler.wait, lambda: all(thread.daemon for thread in alive))


def replace_input() -> None:
    real_read = os.read
    real_open = open

    def select_files(reads: Any, writes: Any, errors: Any, timeout: float | None = None) -> object:
        scheduler.wait(lambda: any(real_select(reads, writes, errors, 0)), timeout)
        return real_select(reads, writes, errors, 0)

    def read(file: int, count: int) -> bytes:
        if file == 0 and os.get_blocking(0):
            select_files([0], [], [])
        return real_read(file, count)

    class Input(io.FileIO):
        def readinto(self, buffer: Any) -> int:
            if os.get_blocking(0):
                select_files([0], [], [])
            return super().readinto(buffer)

    def open_file(file: Any, mode: str = "r", *args: Any, **options: Any) -> Any:
        if file not in (0, "/dev/stdin"):
            return real_open(file, mode, *args, **options)
        reader = io.BufferedReader(Input(0, closefd=False))
        return reader if "b" in mode else io.TextIOWrapper(reader, encoding="utf-8")

    replace(builtins, open=open_file)
    replace(os, read=read, fdopen=open_file)
    replace(select, select=select_files)
    # The event loop of asyncio waits here.
    replace(selectors.SelectSelector, _select=staticmethod(select_files))
    replace(selectors, DefaultSelector=selectors.SelectSelector)
    sys.stdin = open_file(0)


def replace_time(seed: int) -> None:
    # Servers that seed a generator with the time must get different numbers.
    start = EPOCH + seed % MILLISECOND
    reading = 0

    def read_clock() -> int:
        """Never repeats a value: programs make ids from the time, or loop until it changes."""
        nonlocal reading
        now = scheduler.read_time()
        reading = max(reading + MICROSECOND, now)
        return reading

    def sleep(seconds: float) -> None:
        scheduler.wait(lambda: False, seconds)

    class DateTime(datetime.datetime):
        @classmethod
        def now(cls, tz: datetime.tzinfo | None = None) -> DateTime:
            return cls.fromtimestamp(time.time(), tz)

        @classmethod
        def utcnow(cls) -> DateTime:
            return cls.now(datetime.timezone.utc).replace(tzinfo=None)

    replace(time, time_ns=lambda: start + read_clock(), time=lambda: time.time_ns() / SECOND)
    replace(time, monotonic_ns=read_clock, monotonic=lambda: scheduler.read_time() / SECOND)
    replace(time, perf_counter_ns=time.monotonic_ns, perf_counter=time.monotonic, sleep=sleep)
    replace(threading, _time=time.monotonic)
    replace(queue, time=time.monotonic)
    # `pickle` finds a class by its name.
    replace(DateTime, __module__="datetime", __name__="datetime", __qualname__="datetime")
    replace(datetime, datetime=DateTime)


def replace_random(seed: int) -> None:
    entropy = random.Random(seed)
    real_seed = random.Random.seed

    def seed_generator(generator: random.Random, a: Any = None, version: int = 2) -> None:
        real_seed(generator, entropy.getrandbits(64) if a is None else a, version)

    replace(os, urandom=entropy.randbytes)
    replace(random.Random, seed=seed_generator)
    replace(random, _urandom=entropy.randbytes, seed=vars(random)["_inst"].seed)
    random.seed()


# A child process does not get the input of the simulator, so it must not inherit the variable.
if os.environ.pop("PARTITURA_PRELUDE", None):
    if sys.version_info < (3, 9):
        sys.exit("Error: `--clock virtual` needs Python 3.9 or later")
    simulator = Simulator()
    scheduler = Scheduler()
    replace_random(int(os.environ["PARTITURA_SEED"]))
    replace_time(int(os.environ["PARTITURA_SEED"]))
    replace_threads()
    replace_input()
    # The program must not start before the time is known.
    simulator.advance(math.inf)

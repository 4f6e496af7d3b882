"""The prelude for Python; README.md has its protocol. Python finds it through `PYTHONPATH`.

Threads take turns: one runs until it waits, and every way to wait leads to `Scheduler.wait`.
"""

from __future__ import annotations

import _thread
import builtins
import datetime
import errno
import io
import os
import queue
import random
import select
import selectors
import signal
import subprocess
import sys
import threading
import time
from collections.abc import Callable
from select import select as real_select
from types import SimpleNamespace

from partitura_scheduler import MILLISECOND, SECOND, Scheduler, Simulator, Waiter, identify_pipes

# Importing `typing` would slow down each start.
TYPE_CHECKING = False
if TYPE_CHECKING:
    from typing import Any

EPOCH = 1_700_000_000 * SECOND


class Lock:
    """Replaces `threading.Lock`, on which conditions, events, queues and futures are built."""

    def __init__(self) -> None:
        self.is_locked = False

    def acquire(self, blocking: bool = True, timeout: float = -1) -> bool:
        if self.is_locked and blocking:
            scheduler.wait(lambda: not self.is_locked, None if timeout == -1 else timeout)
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


class Builtin:
    """A function that does not become a method in a class. `logging` and `pathlib` rely on that."""

    def __init__(self, function: Callable[..., object]) -> None:
        self.function = function

    def __call__(self, *args: object, **options: object) -> object:
        return self.function(*args, **options)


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
        scheduler.wait(lambda: not is_alive(thread), None if timeout is None else max(timeout, 0))

    replace(threading.Thread, start=start, _bootstrap=bootstrap, is_alive=is_alive, join=join)
    # The versions of `RLock` and `SimpleQueue` in C would wait without passing the turn.
    replace(threading, Lock=Lock, _allocate_lock=Lock, _CRLock=None)
    replace(queue, SimpleQueue=vars(queue)["_PySimpleQueue"])
    after_main_thread = vars(threading)["_register_atexit"]
    after_main_thread(scheduler.wait, lambda: all(thread.daemon for thread in alive))


def descriptor(file: Any) -> int:
    return file if isinstance(file, int) else int(file.fileno())


def select_files(
    reads: Any, writes: Any, errors: Any, timeout: float | None = None
) -> tuple[list[Any], list[Any], list[Any]]:
    """Replaces `select.select`. A wait for stdin alone needs no system call."""
    inputs = [file for file in reads if descriptor(file) == 0]
    others = [file for file in reads if file not in inputs]
    # Partitura empties stdout and stderr within the step, so that takes no simulated time.
    for file in writes:
        if descriptor(file) in (1, 2):
            real_select([], [file], [])

    def ready_files() -> tuple[list[Any], list[Any], list[Any]]:
        ready_inputs = inputs if simulator.input else []
        if not (others or writes or errors):
            return ready_inputs, [], []
        readable, writable, failed = real_select(others, writes, errors, 0)
        return ready_inputs + readable, writable, failed

    scheduler.wait(lambda: any(ready_files()), timeout)
    return ready_files()


class Poll:
    """Replaces `select.poll`."""

    def __init__(self) -> None:
        self.masks: dict[int, int] = {}

    def register(self, file: Any, mask: int = select.POLLIN | select.POLLOUT) -> None:
        self.masks[descriptor(file)] = mask

    modify = register

    def unregister(self, file: Any) -> None:
        del self.masks[descriptor(file)]

    def poll(self, ms: float | None = None) -> list[tuple[int, int]]:
        reads = [file for file, mask in self.masks.items() if mask & select.POLLIN]
        writes = [file for file, mask in self.masks.items() if mask & select.POLLOUT]
        seconds = None if ms is None or ms < 0 else ms / 1000
        readable, writable, _ = select_files(reads, writes, [], seconds)
        events = dict.fromkeys(readable, select.POLLIN)
        for file in writable:
            events[file] = events.get(file, 0) | select.POLLOUT
        return list(events.items())


def replace_selectors() -> None:
    replace(select, select=select_files, poll=Poll)
    # The event loop of asyncio and `ThreadPool` wait here.
    selector = selectors.SelectSelector
    replace(selector, _select=staticmethod(select_files))
    replace(selectors, DefaultSelector=selector, PollSelector=selector, EpollSelector=selector)


def read_input(count: int) -> bytes:
    """Replaces the system call that reads stdin."""
    if not simulator.input:
        scheduler.wait(lambda: bool(simulator.input), None if os.get_blocking(0) else 0)
    if not simulator.input:
        raise BlockingIOError(errno.EAGAIN, os.strerror(errno.EAGAIN))
    chunk = bytes(simulator.input[:count])
    del simulator.input[:count]
    return chunk


class Input(io.RawIOBase):
    """Replaces the file beneath `sys.stdin`."""

    name = "<stdin>"
    mode = "rb"

    def fileno(self) -> int:
        return 0

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int | None:
        try:
            chunk = read_input(len(buffer))
        except BlockingIOError:
            return None
        buffer[: len(chunk)] = chunk
        return len(chunk)


def replace_input() -> None:
    real_read = os.read
    real_open = open

    def read(file: int, count: int) -> bytes:
        return read_input(count) if file == 0 else real_read(file, count)

    def open_file(
        file: Any, mode: str = "r", buffering: int = -1, *args: Any, **options: Any
    ) -> Any:
        if file not in (0, "/dev/stdin"):
            return real_open(file, mode, buffering, *args, **options)
        if buffering == 0:
            return Input()
        reader = io.BufferedReader(Input())
        return reader if "b" in mode else io.TextIOWrapper(reader, encoding="utf-8")

    replace(builtins, open=open_file)
    replace(os, read=read, fdopen=open_file)
    replace(io, open=Builtin(open_file))
    stdin = open_file(0)
    replace(sys, stdin=stdin, __stdin__=stdin)


def replace_time(seed: int) -> None:
    # Servers that seed a generator with the time must get different numbers.
    start = EPOCH + seed % MILLISECOND
    read_clock = scheduler.read_clock

    def sleep(seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        scheduler.wait(lambda: False, seconds)

    class DateTime(datetime.datetime):
        @classmethod
        def now(cls, tz: datetime.tzinfo | None = None) -> DateTime:
            return cls.fromtimestamp(time.time(), tz)

        @classmethod
        def utcnow(cls) -> DateTime:
            return cls.now(datetime.timezone.utc).replace(tzinfo=None)

    replace(time, time_ns=lambda: start + read_clock(), time=lambda: time.time_ns() / SECOND)
    replace(time, monotonic_ns=read_clock, monotonic=lambda: read_clock() / SECOND)
    replace(time, perf_counter_ns=time.monotonic_ns, perf_counter=time.monotonic, sleep=sleep)
    replace(threading, _time=time.monotonic)
    replace(queue, time=time.monotonic)
    replace(signal, pause=lambda: scheduler.wait(lambda: False))
    # `pickle` finds a class by its name.
    replace(DateTime, __module__="datetime", __name__="datetime", __qualname__="datetime")
    replace(datetime, datetime=DateTime)


def replace_calendar() -> None:
    """Replaces the functions of `time` whose argument is the present by default."""
    real_strftime = time.strftime

    def with_default(convert: Callable[[Any], object], present: Callable[[], object]) -> object:
        def call(moment: object = None) -> object:
            return convert(present() if moment is None else moment)

        return Builtin(call)

    def strftime(pattern: str, moment: time.struct_time | None = None) -> str:
        return real_strftime(pattern, moment or time.localtime())

    for name in "ctime", "gmtime", "localtime":
        setattr(time, name, with_default(getattr(time, name), time.time))
    replace(time, asctime=with_default(time.asctime, time.localtime), strftime=strftime)


def replace_random(seed: int) -> None:
    entropy = random.Random(seed)
    real_seed = random.Random.seed

    def seed_generator(generator: random.Random, a: Any = None, version: int = 2) -> None:
        real_seed(generator, entropy.getrandbits(64) if a is None else a, version)

    replace(os, urandom=entropy.randbytes)
    replace(random.Random, seed=seed_generator)
    replace(random, _urandom=entropy.randbytes, seed=vars(random)["_inst"].seed)
    random.seed()


def watch_children() -> None:
    real_start: Callable[..., None] = subprocess.Popen.__init__

    def start(child: subprocess.Popen[bytes], *args: object, **options: object) -> None:
        real_start(child, *args, **options)
        if child.stdin:
            simulator.refuse("writes to a child process through a pipe")
        simulator.children.append(child)

    replace(subprocess.Popen, __init__=start)
    # A child runs in real time, so the wait for its end keeps the real `sleep`.
    replace(subprocess, time=SimpleNamespace(**vars(time)))


def refuse_real_waits() -> None:
    def refusal(cause: str) -> Callable[..., None]:
        return lambda *_args, **_options: simulator.refuse(cause)

    def find_spec(module: str, *_args: object) -> None:
        # Each way to start a process has such a module, which is imported at its first use.
        if module.startswith("multiprocessing.popen_"):
            simulator.refuse("starts processes with `multiprocessing`")

    sys.meta_path.insert(0, SimpleNamespace(find_spec=find_spec))
    replace(os, fork=refusal("starts processes with `os.fork`"))
    replace(select, epoll=refusal("waits with `select.epoll`"))
    replace(signal, alarm=refusal("sets a timer with `signal.alarm`"))
    replace(signal, setitimer=refusal("sets a timer with `signal.setitimer`"))
    replace(_thread, start_new_thread=refusal("starts threads with `_thread`"))


# A child process with other pipes does not talk to Partitura, and runs without the prelude.
pipes = identify_pipes()
if os.environ.get("PARTITURA_PRELUDE") in ("1", pipes, f"taken {pipes}"):
    simulator = Simulator()
    scheduler = Scheduler(simulator)
    if sys.version_info < (3, 9):
        simulator.refuse("runs on a Python older than 3.9")
    if simulator.has_begun:
        simulator.refuse("passes its stdin to another program after it has waited")
    os.environ["PARTITURA_PRELUDE"] = pipes
    watch_children()
    refuse_real_waits()
    replace_random(int(os.environ["PARTITURA_SEED"]))
    replace_time(int(os.environ["PARTITURA_SEED"]))
    replace_calendar()
    replace_threads()
    replace_selectors()
    replace_input()

"""An echo server. Its argument names a function that yields the input lines, in some style."""

import asyncio
import json
import logging
import multiprocessing.pool
import os
import queue
import select
import subprocess
import sys
import threading
import time
from collections.abc import Iterator

CHILD = [sys.executable, __file__, "clocks"]


def clocks() -> Iterator[str]:
    assert time.strftime("%Y") == "2023"
    assert time.gmtime().tm_year == time.localtime().tm_year == 2023
    logging.basicConfig(format="%(asctime)s %(message)s")
    logging.warning("started")
    for line in sys.stdin:
        for clock in time.time, time.monotonic, time.perf_counter:
            assert clock() < clock()
            start = clock()
            time.sleep(0.003)
            assert clock() - start > 0.003
        yield line


def negative() -> Iterator[str]:
    time.sleep(-0.001)
    yield from sys.stdin


def inbox() -> Iterator[str]:
    lines: queue.Queue[str] = queue.Queue()

    def read() -> None:
        for line in sys.stdin:
            lines.put(line)

    threading.Thread(target=read, daemon=True).start()
    while True:
        time.sleep(0.01)
        while not lines.empty():
            yield lines.get()


def poll() -> Iterator[str]:
    files = select.poll()
    files.register(sys.stdin, select.POLLIN)
    while True:
        if files.poll(10):
            yield input()


def pool() -> Iterator[str]:
    with multiprocessing.pool.ThreadPool(2) as threads:
        while True:
            yield threads.apply(input)


def stream() -> Iterator[str]:
    loop = asyncio.new_event_loop()
    reader = asyncio.StreamReader(loop=loop)
    connection = loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(reader), sys.stdin)
    loop.run_until_complete(connection)
    while True:
        yield loop.run_until_complete(reader.readline()).decode()


def helper() -> Iterator[str]:
    command = [sys.executable, "-c", "import time; time.sleep(0.01)"]
    subprocess.run(command, capture_output=True, check=True, timeout=120)
    yield from sys.stdin


def processes() -> Iterator[str]:
    multiprocessing.Process(target=print).start()
    yield from sys.stdin


def launch() -> Iterator[str]:
    child = subprocess.Popen(CHILD)
    while child.poll() is None:
        time.sleep(0.1)
    sys.exit(child.returncode)


def launch_late() -> Iterator[str]:
    time.sleep(0.01)
    sys.exit(subprocess.call(CHILD))


def execute() -> Iterator[str]:
    os.execv(sys.executable, CHILD)


for request in map(json.loads, globals()[sys.argv[1]]()):
    body = request["body"]
    reply = {**body, "type": body["type"] + "_ok", "in_reply_to": body["msg_id"]}
    print(json.dumps({"src": request["dest"], "dest": request["src"], "body": reply}), flush=True)

"""Like main.go, with threads and asyncio. With the argument `pid`, its runs do not repeat."""

import asyncio
import json
import os
import random
import sys
import threading
import time
import uuid
from typing import Any

setup = json.loads(input())
elements: set[int] = set()


def send(dest: str, **body: object) -> None:
    sys.stdout.write(json.dumps({"src": setup["dest"], "dest": dest, "body": body}) + "\n")
    sys.stdout.flush()


def reply(request: Any, **fields: object) -> None:
    body = request["body"]
    send(request["src"], type=body["type"] + "_ok", in_reply_to=body["msg_id"], **fields)


def gossip(peer: str) -> None:
    time.sleep(0.005)
    noise = f"{uuid.uuid4()} {time.time()}"
    send(peer, type="gossip", value=list(elements), noise=noise)


async def tick() -> None:
    while True:
        await asyncio.sleep(0.1)
        for peer in setup["body"]["node_ids"]:
            threading.Timer(random.uniform(0, 0.02), gossip, [peer]).start()


async def main() -> None:
    reply(setup)
    ticker = asyncio.create_task(tick())
    while line := await asyncio.to_thread(sys.stdin.readline):
        request = json.loads(line)
        body = request["body"]
        if body["type"] == "add":
            elements.add(body["element"])
            reply(request, **({"pid": os.getpid()} if "pid" in sys.argv else {}))
        elif body["type"] == "read":
            reply(request, value=list(elements))
        else:
            elements.update(body["value"])
    ticker.cancel()


asyncio.run(main())

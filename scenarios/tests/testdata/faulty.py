"""Nodes for the tests of `partitura node`. The argument selects the behavior."""
import inspect
import itertools
import json
import signal
import sys
import threading
import time

BEHAVIOR = sys.argv[1]
me, peers, is_ready = None, [], False
numbers, waiting = itertools.count(1), {}
amounts, seen, logs = [], set(), {}


def post(dest, **body):
    print(json.dumps({"src": me, "dest": dest, "body": body}), flush=True)


def init(body):
    global me, peers, is_ready
    me = body["node_id"]
    peers = [node for node in body["node_ids"] if node != me]
    if BEHAVIOR == "slow-init" and me == "n0":
        for _ in range(3):
            yield "lin-tso", {"type": "ts"}
    is_ready = True


def add(body):
    if BEHAVIOR == "storm":
        for peer in peers:
            post(peer, type="add", delta=body["delta"])
        return
    if BEHAVIOR == "lonely":
        if not amounts:
            # A timer that never acts, and a lag that is the program's own.
            threading.Thread(target=time.sleep, args=[3600], daemon=True).start()
        amounts.append(body["delta"])
        end = time.monotonic() + (0.3 if len(amounts) == 2 else 0)
        while time.monotonic() < end:
            pass
        return None
    if BEHAVIOR == "forgetful":
        return amounts.append(body["delta"] if len(amounts) % 10 else 0)
    while True:
        old = (yield "seq-kv", {"type": "read", "key": "sum"}).get("value", 0)
        change = {"from": old, "to": old + body["delta"], "create_if_not_exists": True}
        if (yield "seq-kv", {"type": "cas", "key": "sum", **change})["type"] == "cas_ok":
            return None if body["delta"] else {"value": old}


def read(body):
    if BEHAVIOR == "lonely":
        return {"value": sum(amounts)}
    if BEHAVIOR == "stale":
        return {"value": (yield "seq-kv", {"type": "read", "key": "sum"}).get("value", 0)}
    if BEHAVIOR == "stale-cas":
        return (yield from add({"delta": 0}))
    if BEHAVIOR != "forgetful":
        return {"messages": sorted(seen)}
    total = sum(amounts)
    for peer in peers:
        total += (yield peer, {"type": "part"})["value"]
    return {"value": total}


def broadcast(body):
    if BEHAVIOR == "refusing":
        return {"type": "error", "code": 10}
    if BEHAVIOR == "no-zero" and not body["message"]:
        return None
    seen.add(body["message"])
    for peer in peers:
        if BEHAVIOR == "no-retry":
            yield peer, {"type": "copy", "message": body["message"]}
        else:
            post(peer, type="copy", message=body["message"])
    return {"message": body["message"]}


def generate(body):
    if BEHAVIOR == "half-dead":
        threading.Thread(target=threading.Event().wait).start()
        raise KeyError("no such field")
    if not is_ready:
        return {"type": "error", "code": 11}
    if BEHAVIOR == "long-numbers":
        number = 2**100 + next(numbers) * 10 + int(me[1:])
        yield "lin-kv", {"type": "write", "key": [number], "value": {"n": number}}
        stored = (yield "lin-kv", {"type": "read", "key": [number]})["value"]
        return {"id": [2**99, stored["n"]]}
    if BEHAVIOR == "impatient" and me == "n0":
        post("n1", type="compute")
        signal.signal(signal.SIGALRM, lambda *_: sys.exit("timeout"))
        signal.alarm(1)
        for _ in range(20):
            yield "lin-tso", {"type": "ts"}
        signal.alarm(0)
    if me == "n0":
        return {"id": next(numbers)}
    reply = yield "n0", {"type": "generate"}
    return {"id": reply["id"]} if "id" in reply else {"type": "error", "code": 11}


def compute(body):
    while True:
        pass


def send(body):
    log = logs.setdefault(body["key"], [])
    if BEHAVIOR == "global-dedup" and body["msg"] in seen:
        return {"offset": len(log)}
    seen.add(body["msg"])
    log.append([len(log), body["msg"]])
    return {"offset": len(log) - 1}


def poll(body):
    if BEHAVIOR == "hidden-lie" and len(logs.get("2", [])) == 3 and "2" in body["offsets"]:
        return {"msgs": {"2": [[body["offsets"]["2"], -1]]}}
    kept = {key: logs.get(key, [])[:50] for key in body["offsets"]}
    return {"msgs": {key: kept[key][at : at + 1] for key, at in body["offsets"].items()}}


HANDLERS = {handler.__name__: handler for handler in (init, add, read, broadcast, generate)}
if BEHAVIOR == "hidden-lie":
    HANDLERS.update(commit_offsets=lambda _: {"type": "error", "code": 11})
HANDLERS.update(compute=compute, send=send, poll=poll)
HANDLERS.update(part=lambda _: {"value": sum(amounts)}, copy=lambda body: seen.add(body["message"]))


def serve(request):
    body = request["body"]
    result = HANDLERS.get(body["type"], lambda _: None)(body)
    if inspect.isgenerator(result):
        result = yield from result
    if "msg_id" in body:
        reply = {"type": body["type"] + "_ok", "in_reply_to": body["msg_id"], **(result or {})}
        post(request["src"], **reply)


for line in sys.stdin:
    message = json.loads(line)
    task = waiting.pop(message["body"].get("in_reply_to"), None)
    try:
        if task:
            dest, call = task.send(message["body"])
        else:
            task = serve(message)
            dest, call = next(task)
    except StopIteration:
        continue
    number = next(numbers)
    waiting[number] = task
    post(dest, msg_id=number, **call)

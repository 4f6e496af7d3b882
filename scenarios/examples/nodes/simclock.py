"""A node for Maelstrom's protocol whose timers run on Partitura's service `sim-clock`."""

import json
import os
import random
import sys


class Node:
    """Calls the method `on_TYPE(src, body)` for each message; a returned body is the reply."""

    def __init__(self):
        self.name = None
        self.peers = []
        self.random = random.Random(os.environ.get("PARTITURA_SEED"))
        self._last_id = 0
        self._callbacks = {}

    def start(self):
        """Called once the node has its name and its peers."""

    def send(self, dest, body):
        print(json.dumps({"src": self.name, "dest": dest, "body": body}), flush=True)

    def reply(self, dest, request, body):
        """The type is that of the request with `_ok`, unless `body` has one."""
        self.send(dest, {"type": request["type"] + "_ok", **body, "in_reply_to": request["msg_id"]})

    def call(self, dest, body, callback):
        """Sends a request; `callback` receives the body of its reply."""
        self._last_id += 1
        self._callbacks[self._last_id] = callback
        self.send(dest, {**body, "msg_id": self._last_id})

    def now(self, callback):
        """`callback` receives the time of this node in milliseconds."""
        self.call("sim-clock", {"type": "now"}, lambda reply: callback(reply["ms"]))

    def after(self, ms, callback):
        self.call("sim-clock", {"type": "sleep", "ms": ms}, lambda _: callback())

    def every(self, ms, callback):
        self.after(ms, lambda: (self.every(ms, callback), callback()))

    def on_init(self, _src, body):
        self.name = body["node_id"]
        self.peers = [name for name in body["node_ids"] if name != self.name]
        # A reply to an earlier incarnation must not match a request of this one.
        self._last_id = self.random.randrange(1 << 30)
        self.start()
        return {}

    def run(self):
        for line in sys.stdin:
            message = json.loads(line)
            src, body = message["src"], message["body"]
            if "in_reply_to" in body:
                self._callbacks.pop(body["in_reply_to"], lambda _: None)(body)
            elif (reply := getattr(self, "on_" + body["type"])(src, body)) is not None:
                self.reply(src, body, reply)


def error(code):
    return {"type": "error", "code": code}


def mutant(*names):
    """Returns the argument of the program, which must be one of `names` if it is given."""
    name = sys.argv[1] if len(sys.argv) > 1 else None
    if name not in (None, *names):
        sys.exit(f"the mutants are: {', '.join(names)}")
    return name

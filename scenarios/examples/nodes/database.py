#!/usr/bin/env python3
"""The workloads `txn-rw-register`, `txn-list-append` and `kafka`. The whole database is one value
in the service `lin-kv`: a request reads it, and replaces it with compare-and-set.

Mutants, given as the argument:
  blind-write  the database is replaced without a comparison
  seq-kv       the database is in `seq-kv`: serializable, but not strictly
  lww-kv       the database is in `lww-kv`, which loses updates
"""

from simclock import Node, error, mutant

MUTANT = mutant("blind-write", "seq-kv", "lww-kv")
SERVICE = MUTANT if MUTANT in ("seq-kv", "lww-kv") else "lin-kv"


def atomic(execute):
    """Makes a handler of a function that changes a copy of the database and returns the reply."""

    def handle(node, client, request):
        def on_read(reply):
            old = reply.get("value", {})
            new = dict(old)
            result = execute(new, request)
            if new == old:
                return node.reply(client, request, result)
            update = {"type": "cas", "key": 0, "from": old, "to": new, "create_if_not_exists": True}
            if MUTANT == "blind-write":
                update = {"type": "write", "key": 0, "value": new}

            def on_update(reply):
                node.reply(client, request, error(30) if reply["type"] == "error" else result)

            node.call(SERVICE, update, on_update)

        node.call(SERVICE, {"type": "read", "key": 0}, on_read)

    return handle


class Database(Node):
    @atomic
    def on_txn(data, request):
        for part in request["txn"]:
            function, key, value = part[0], str(part[1]), part[2]
            if function == "r":
                part[2] = data.get(key)
            else:
                data[key] = value if function == "w" else data.get(key, []) + [value]
        return {"txn": request["txn"]}

    @atomic
    def on_send(data, request):
        log = data.get(request["key"], [])
        data[request["key"]] = log + [request["msg"]]
        return {"offset": len(log)}

    @atomic
    def on_poll(data, request):
        offsets = request["offsets"].items()
        return {"msgs": {key: list(enumerate(data.get(key, [])))[at:] for key, at in offsets}}

    @atomic
    def on_commit_offsets(data, request):
        data["committed"] = {**data.get("committed", {}), **request["offsets"]}
        return {}

    @atomic
    def on_list_committed_offsets(data, request):
        committed = data.get("committed", {})
        return {"offsets": {key: committed[key] for key in request["keys"] if key in committed}}


Database().run()

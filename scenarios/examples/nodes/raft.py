#!/usr/bin/env python3
"""The workload `lin-kv` on Raft (Ongaro and Ousterhout 2014, Figure 2).

Term, vote and log are in a file in $PARTITURA_DATA, which survives a crash. Reads go through the
log. A follower passes requests on to its leader.

Mutants, given as the argument:
  local-reads    a leader answers reads from its own state
  commit-alone   a leader commits an entry without a majority
  no-log-check   a server votes for a candidate whose log is behind its own
  no-disk        a server restarts with an empty log
"""

import json
import os

from simclock import Node, error, mutant

MUTANT = mutant("local-reads", "commit-alone", "no-log-check", "no-disk")
TICK_MS = 50
ELECTION_TICKS = (4, 8)
ENTRIES_MAX = 50


class Disk:
    """The persistent state, as a journal of changes. The log begins at index 1."""

    def __init__(self):
        self.term, self.vote, self.log = 0, None, [{"term": 0}]
        self.file = open(os.path.join(os.environ["PARTITURA_DATA"], "journal"), "a+")
        if MUTANT != "no-disk":
            self.file.seek(0)
        for line in self.file:
            self.apply(*json.loads(line))

    def apply(self, term, vote, index, entries):
        self.term, self.vote = term, vote
        self.log[index:] = entries

    def write(self, *change):
        print(json.dumps(change), file=self.file, flush=True)
        self.apply(*change)

    def set_term(self, term, vote):
        self.write(term, vote, len(self.log), [])

    def replace_from(self, index, entries):
        self.write(self.term, self.vote, index, entries)

    def last(self):
        """The term and the index of the last entry."""
        return [self.log[-1]["term"], len(self.log) - 1]


def execute(store, request):
    """The state machine. Returns the reply."""
    key = request["key"]
    if request["type"] == "write":
        store[key] = request["value"]
    elif key not in store:
        return error(20)
    elif request["type"] == "read":
        return {"value": store[key]}
    elif store[key] != request["from"]:
        return error(22)
    else:
        store[key] = request["to"]
    return {}


class Raft(Node):
    def start(self):
        self.disk = Disk()
        self.state, self.leader = "follower", None
        self.majority = (len(self.peers) + 1) // 2 + 1
        self.commit_index = 0
        self.store = {}
        # The last executed request of each client: a forwarded request can be duplicated.
        self.sessions = {}
        self.reset_election_timer()
        self.after(self.random.randrange(TICK_MS), lambda: self.every(TICK_MS, self.tick))

    def tick(self):
        self.ticks_left -= 1
        if self.state == "leader":
            self.replicate()
        elif self.ticks_left <= 0:
            self.start_election()

    def send_in_term(self, dest, kind, **fields):
        self.send(dest, {"type": kind, "term": self.disk.term, **fields})

    def observe_term(self, body):
        """Steps down for a higher term. Returns whether the message is of the current term."""
        if body["term"] > self.disk.term:
            self.disk.set_term(body["term"], None)
            if self.state == "leader":
                self.reset_election_timer()
            self.state, self.leader = "follower", None
        return body["term"] == self.disk.term

    # Leader election (5.2, 5.4.1)

    def reset_election_timer(self):
        self.ticks_left = self.random.randint(*ELECTION_TICKS)

    def start_election(self):
        self.disk.set_term(self.disk.term + 1, self.name)
        self.state, self.leader, self.votes = "candidate", None, set()
        self.reset_election_timer()
        for peer in self.peers:
            self.send_in_term(peer, "request_vote", last=self.disk.last())
        self.count_vote(self.name)

    def on_request_vote(self, src, body):
        is_up_to_date = body["last"] >= self.disk.last() or MUTANT == "no-log-check"
        granted = self.observe_term(body) and self.disk.vote in (None, src) and is_up_to_date
        if granted:
            self.disk.set_term(self.disk.term, src)
            self.reset_election_timer()
        self.send_in_term(src, "vote", granted=granted)

    def on_vote(self, src, body):
        if self.observe_term(body) and self.state == "candidate" and body["granted"]:
            self.count_vote(src)

    def count_vote(self, voter):
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.state, self.leader = "leader", self.name
            self.next_index = dict.fromkeys(self.peers, len(self.disk.log))
            self.match_index = dict.fromkeys(self.peers, 0)
            # Entries of earlier terms commit only with one of this term (5.4.2).
            self.append({})

    # Log replication (5.3)

    def append(self, entry):
        self.disk.replace_from(len(self.disk.log), [{"term": self.disk.term, **entry}])
        self.advance_commit_index()
        self.replicate()

    def replicate(self):
        log = self.disk.log
        for peer, index in self.next_index.items():
            self.send_in_term(
                peer,
                "append",
                previous=[log[index - 1]["term"], index - 1],
                entries=log[index : index + ENTRIES_MAX],
                commit=self.commit_index,
            )

    def on_append(self, src, body):
        log, (term, index) = self.disk.log, body["previous"]
        is_current = self.observe_term(body)
        if is_current:
            self.state, self.leader = "follower", src
            self.reset_election_timer()
        if not is_current or index >= len(log) or log[index]["term"] != term:
            return self.send_in_term(src, "rejected", index=max(0, min(self.commit_index, index - 1)))
        for entry in body["entries"]:
            index += 1
            if index == len(log) or log[index]["term"] != entry["term"]:
                self.disk.replace_from(index, [entry])
        self.commit(min(body["commit"], index))
        self.send_in_term(src, "appended", index=index)

    def on_appended(self, src, body):
        if self.observe_term(body) and self.state == "leader":
            self.match_index[src] = max(self.match_index[src], body["index"])
            self.next_index[src] = body["index"] + 1
            self.advance_commit_index()

    def on_rejected(self, src, body):
        if self.observe_term(body) and self.state == "leader":
            self.next_index[src] = min(self.next_index[src], body["index"] + 1)

    def advance_commit_index(self):
        stored = sorted([len(self.disk.log) - 1, *self.match_index.values()], reverse=True)
        index = stored[0 if MUTANT == "commit-alone" else self.majority - 1]
        if self.disk.log[index]["term"] == self.disk.term:
            self.commit(index)

    def commit(self, index):
        while self.commit_index < index:
            self.commit_index += 1
            entry = self.disk.log[self.commit_index]
            client, request = entry.get("client"), entry.get("request")
            if request and request["msg_id"] > self.sessions.get(client, 0):
                self.sessions[client] = request["msg_id"]
                reply = execute(self.store, request)
                if self.state == "leader":
                    self.reply(client, request, reply)

    # Clients (8)

    def on_request(self, client, request):
        if self.leader is None:
            return error(11)
        body = {"type": "forward", "client": client, "request": request}
        (self.on_forward if self.state == "leader" else self.send)(self.leader, body)

    on_read = on_write = on_cas = on_request

    def on_forward(self, _src, body):
        # A definite error would be wrong here: a duplicate of the request may be in the log.
        if self.state != "leader":
            return
        client, request = body["client"], body["request"]
        if MUTANT == "local-reads" and request["type"] == "read":
            self.reply(client, request, execute(self.store, request))
        else:
            self.append({"client": client, "request": request})


Raft().run()

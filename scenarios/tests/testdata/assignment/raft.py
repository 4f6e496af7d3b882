"""A solution of the assignment. The tests replace parts of this text to plant mistakes."""

import random

from node import run

BATCH = 8


class Raft:
    def __init__(self, node):
        self.node = node
        self.majority = (len(node.peers) + 1) // 2 + 1
        saved = node.load() or {"term": 0, "vote": None, "log": [{"term": 0, "command": None}]}
        self.current_term = saved["term"]
        self.voted_for = saved["vote"]
        self.log = saved["log"]
        self.role = "follower"
        self.commit_index = 0
        self.last_applied = 0
        self.await_leader()

    def save(self):
        self.node.save({"term": self.current_term, "vote": self.voted_for, "log": self.log})

    def send(self, peer, kind, **fields):
        self.node.send(peer, {"type": kind, "term": self.current_term, **fields})

    def await_leader(self):
        self.node.set_timer("timeout", random.uniform(0.15, 0.3))

    def log_end(self):
        return [self.log[-1]["term"], len(self.log) - 1]

    def on_timer(self, name):
        if self.role == "leader":
            return self.replicate()
        self.role = "candidate"
        self.current_term += 1
        self.voted_for = self.node.name
        self.votes = {self.node.name}
        self.save()
        self.await_leader()
        for peer in self.node.peers:
            self.send(peer, "request_vote", log_end=self.log_end())

    def on_message(self, sender, message):
        if message["term"] > self.current_term:
            if self.role == "leader":
                self.await_leader()
            self.role = "follower"
            self.current_term = message["term"]
            self.voted_for = None
            self.save()
        getattr(self, "on_" + message["type"])(sender, message)

        while self.last_applied < min(self.commit_index, len(self.log) - 1):
            self.last_applied += 1
            entry = self.log[self.last_applied]
            result = self.node.apply(entry["command"])
            if self.role == "leader" and entry["term"] == self.current_term:
                self.node.reply(entry["command"], result)

    def on_request_vote(self, candidate, request):
        is_free = self.voted_for in (None, candidate)
        is_up_to_date = request["log_end"] >= self.log_end()
        granted = request["term"] == self.current_term and is_free and is_up_to_date
        if granted:
            self.node.debug("grants the vote to", candidate)
            self.voted_for = candidate
            self.save()
            self.await_leader()
        self.send(candidate, "vote", granted=granted)

    def on_vote(self, voter, vote):
        if self.role != "candidate" or vote["term"] < self.current_term or not vote["granted"]:
            return
        self.votes.add(voter)
        if len(self.votes) >= self.majority:
            self.role = "leader"
            self.next_index = dict.fromkeys(self.node.peers, len(self.log))
            self.match_index = dict.fromkeys(self.node.peers, 0)
            self.replicate()

    def on_command(self, command):
        if self.role != "leader":
            return self.node.refuse(command)
        self.log.append({"term": self.current_term, "command": command})
        self.save()
        self.replicate()

    def replicate(self):
        self.node.set_timer("timeout", 0.05)
        for peer in self.node.peers:
            self.send_entries(peer)

    def send_entries(self, peer):
        prev = self.next_index[peer] - 1
        entries = self.log[prev + 1 : prev + 1 + BATCH]
        term = self.log[prev]["term"]
        self.send(peer, "append", prev=prev, prev_term=term, entries=entries, commit=self.commit_index)

    def on_append(self, leader, append):
        prev = append["prev"]
        if append["term"] < self.current_term:
            return self.send(leader, "rejected", prev=prev)
        self.role = "follower"
        self.await_leader()
        if prev >= len(self.log) or self.log[prev]["term"] != append["prev_term"]:
            return self.send(leader, "rejected", prev=prev)

        last = prev + len(append["entries"])
        if self.log[prev + 1 : last + 1] != append["entries"]:
            self.log[prev + 1 :] = append["entries"]
            self.save()
        self.commit_index = max(self.commit_index, min(append["commit"], last))
        self.send(leader, "accepted", index=last)

    def on_rejected(self, peer, reply):
        if self.role == "leader" and 0 < reply["prev"] == self.next_index[peer] - 1:
            self.next_index[peer] -= 1
            self.send_entries(peer)

    def on_accepted(self, peer, reply):
        if self.role != "leader" or reply["term"] < self.current_term:
            return
        self.match_index[peer] = max(self.match_index[peer], reply["index"])
        self.next_index[peer] = self.match_index[peer] + 1
        index = sorted([len(self.log) - 1, *self.match_index.values()])[-self.majority]
        if index > self.commit_index and self.log[index]["term"] == self.current_term:
            self.commit_index = index


run(Raft)

"""Plays scenarios on real Redis and etcd, and compares the results with the models.

1. `plan`: one simulated run turns selectors, conditions and workloads into a timetable.
2. `player`: real servers follow the timetable, each in a network namespace of its own.
3. `compare`: the model runs the timetable as it was played, late steps included, with many seeds.
4. `check`: a difference counts only if it occurs in each of several plays.

Agreement is weak evidence. Times are not judged, and each observation can come from another seed.
A power failure keeps the unsynced writes of a real server. The clients are those of this package.

Each scenario in `witnesses` shows a known limit in the replies that it expects. Agreement alone
does not prove the limit: `comparison.txt` in the output directory has the real replies.
"""

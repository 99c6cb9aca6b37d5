# An hour on busy hosts. Members also stand still for nearly an election timeout, 720 times in
# all. The leader leads on.

> members 3
> lead A
ok
> shake 3600 295
0 elections

# Such hosts also prolong a pause. The voters have seen late heartbeats, and allow for that.

> shake 600 360
0 elections

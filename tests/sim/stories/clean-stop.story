# A member that has stopped cleanly returns alone. It still has the last write that it has served,
# although no later entry tells that this write is committed.

> members 3
> lead A
ok
> put A 1 10
ok
> put A 1 11
ok
> run 200
> local C 1
11
> stop C
> kill A
> kill B
> start C
> run 1000
> local C 1
11

# So it has after a run without a leader.

> stop C
> start C
> local C 1
11

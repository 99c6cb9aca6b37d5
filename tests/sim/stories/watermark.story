# A voter's disk goes back while only the leader has its writes, and the leader is away. Its watermark
# keeps it from electing a member that lacks them, so nothing is lost.

> members 3
> disk watermark C
> kill C
> start C
> lead A
ok
> run 1000
> disk image C
> kill B
> put A 1 10
ok
> run 1000
> kill A
> disk restore C
> start B
> start C
> run 5000
> disk alerts C
its disk went back
> who BC
none of them leads, 0 of 2 know a leader

# A restart does not accept the loss while a voter that may have the writes is away.

> kill C
> start C
> run 5000
> who BC
none of them leads, 0 of 2 know a leader

# It does vote for a member that has them.

> kill B
> start A
> run 3000
> get C 1
10

# The first member gets back a copy of its directory from before the others joined. It would lead alone,
# so its watermark keeps it from starting, also if it was killed right after the promotions.

> members 1
> disk watermark A
> kill A
> start A
> set A /k1 10
ok
> run 2000
> disk image A
> join B A
ok
> run 500
> promote B A
ok
> run 200
> disk restore A
> disk doom A
> disk start A
it refuses to start

# The directory keeps that finding, for a recovery and for a start without the watermark.

> disk recover A
with losses: 10
> disk unmark A
> disk start A
it refuses to start

# The refusal has written nothing to the log, so the other directory has all that was committed.

> kill B
> disk gather A
without losses: 10

# A member that was always the only voter goes on after its disk went back, although a learner has joined.

> members 1
> disk watermark A
> kill A
> start A
> put A 1 10
ok
> run 2000
> disk image A
> join B A
ok
> put A 2 20
ok
> run 2000
> kill B
> disk restore A
> disk doom A
> start A
> run 1000
> disk alerts A
its disk went back
> get A 1
10

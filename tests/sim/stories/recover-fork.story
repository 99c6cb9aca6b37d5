# An old copy of the first member has no watermark, leads alone, and gets the highest term. A recovery takes
# the history with the later voters, in any order, and reports the writes of the copy as lost.

> members 1
> set A /k1 10
ok
> disk image A
> join B A
ok
> run 500
> promote B A
ok
> join C A
ok
> run 500
> promote C A
ok
> set A /k2 20
ok
> run 500
> kill B
> kill C
> disk restore A
> disk doom A
> start A
> run 500
> kill A
> start A
> run 500
> set A /k3 30
ok
> run 500
> kill A
> disk gather A
with losses: 10 20
> disk gather B
with losses: 10 20
> disk gather C
with losses: 10 20

# A sole voter goes back, and writes other values at the indexes and in the term that its learner has.

> members 1
> join B A
ok
> run 2000
> kill A
> disk image A
> start A
> set A /k1 10
ok
> run 2000
> kill B
> disk restore A
> disk doom A
> start A
> set A /k1 11
ok
> run 2000
> kill A
> disk gather A
with losses: 11
> disk gather B
with losses: 11

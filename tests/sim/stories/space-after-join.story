# A new member has no space for the leader's snapshot, and says so. When the snapshot fits after
# all, the leader must hear that, or it would refuse writes because a majority is full. B must
# connect after "disk free", and before it notices the space.

> members 1
> fill A 20 5
ok
> join B A
ok
> disk fill B
> run 1850
> disk free B
> run 5000
> promote B A
ok
> run 1000
> put A 1 10
ok

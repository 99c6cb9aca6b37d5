# A member whose disk hangs gives up every group that it leads, also those that sleep. It gets a
# group again only when its disk has been sound for leader.stable_after.

> members 3
> lead B
ok
> set A /:config/leader.stable_after 8s
ok
> set A /:shards/data {"prefix":"/idle","slots":3,"groups":[1,2,3]}
ok
> run 12000
> group led B 3
1
> stall B 30000
> put A 1 10
ok
> run 2500
> who B
none of them leads, 1 of 1 know a leader
> group led B 3
0
> group led A 3
2
> group led C 3
1
> run 30000
> group led B 3
0
> run 25000
> group led B 3
1

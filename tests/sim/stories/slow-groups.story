# While all disks are slow, no group changes its leader: not for a wait, and not for the balance.

> members 3
> lead A
ok
> set A /:config/leader.stable_after 2s
ok
> set A /:shards/data {"prefix":"/idle","slots":3,"groups":[1,2,3]}
ok
> run 12000
> sync B 400
> put A 1 10
ok
> run 6000
> group led B 3
0
> sync A 400
> sync C 400
> put A 1 11
ok
> run 60000
> who A
one of them leads, 1 of 1 know a leader
> group led B 3
0

# The balance returns with the speed, although nothing is written.
> sync A 0
> sync B 0
> sync C 0
> run 20000
> group led B 3
1

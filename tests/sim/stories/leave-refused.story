# A leader whose removal a group refuses stays the leader.

> members 7
> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> kill B
> kill C
> run 3000
> remove A G
no quorum
> who A
one of them leads, 1 of 1 know a leader

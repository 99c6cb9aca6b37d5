# A member is rebuilt while a group sleeps, and opens its empty replica late. The leader must refill
# that replica without a write, so that the group can lose another voter.

> members 3

# A round of snapshots would wake the group by chance.

> roomy
> restart A 1
> restart B 1
> restart C 1

> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 3000
> set A /data/key 1
ok
> run 10000

# In some of these rounds, the replica opens between the last heartbeat and the sleep of the leader.

> disk force C
ok
> late C 230
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 215
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 200
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 185
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 170
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 155
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 140
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 125
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 110
> start C
> run 1010
> group voters C 1
ABC

> disk force C
ok
> late C 95
> start C
> run 1010
> group voters C 1
ABC

> kill B
> run 1000
> set A /data/key 2
ok

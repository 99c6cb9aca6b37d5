# A follower stores the last entry of a group so late that the leader falls asleep before its next
# heartbeat. The follower takes the commit from the leader's beat. A learner has no other way to
# learn of it, because it starts no election.

> members 4
> lead A
ok
> set A /:shards/services {"prefix":"/:services","slots":1,"groups":[1]}
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 10000
> replica A 1
voter, asleep, 0 entries not applied
> replica B 1
voter, asleep, 0 entries not applied
> replica C 1
voter, asleep, 0 entries not applied
> replica D 1
learner, asleep, 0 entries not applied

# The writes and the ends of the stalls meet different phases of the ticks, which are 60 ms apart.

> stall D 1000
> set A /data/key 0
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1023
> set A /data/key 1
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1046
> set A /data/key 2
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1069
> set A /data/key 3
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1092
> set A /data/key 4
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1115
> set A /data/key 5
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1138
> set A /data/key 6
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1161
> set A /data/key 7
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1184
> set A /data/key 8
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1207
> set A /data/key 9
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1230
> set A /data/key 10
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

> stall D 1253
> set A /data/key 11
ok
> run 3011
> replica D 1
learner, asleep, 0 entries not applied

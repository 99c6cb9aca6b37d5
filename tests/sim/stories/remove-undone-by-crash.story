# A group shrinks from two voters to one. The other member stays in the cluster until that change is
# committed, because a power failure can undo the change.

> members 5
> lead E
ok
> set E /:config/groups.replicas 2
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
AB
> group leader A 1
A
> set E /:config/groups.replicas 1
ok
> until group leader B 1 = B
> run 20
> group voters B 1
AB

# The change waits behind another write, and so never reaches the disk.

> stall B 5000
> set E /plain 1
ok
> until group reported E 1 = B
> later remove A E
> run 1000
> power B
> stall B 0
> start B
> run 10000
> set E /data/key 1
ok

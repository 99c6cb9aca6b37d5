# A group is to shrink from three voters to two, and one of these two is down. That member is not
# removed: it may return before its removal is committed, and the group would then rely on it.

> members 5
> lead E
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> group leader A 1
A
> set E /:config/groups.replicas 2
ok
> until group wanted E 1 = BC
> kill B
> run 1000
> group voters A 1
ABC

# Slow disks delay the commit of the removal, and B returns meanwhile.

> stall D 1000
> stall E 1000
> later remove B E
> run 100
> start B
> run 10000
> set E /data/key 1
ok

# A member is not removed while a map is being written that makes it an initial voter of a group.

> members 5
> lead E
ok
> set E /:config/groups.replicas 2
ok
> run 1000
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok

# Slow disks delay the commit of the map.

> stall A 500
> stall B 2000
> stall C 500
> run 200
> group wanted E 1
none
> later remove B E
> run 10000
> group leader A 1
A

# Raft completes a promotion when the member has caught up, whatever the map wants by then. So that
# member is not removed meanwhile, also if it is down and would follow the group anyway.

> members 5
> lead E
ok
> set E /:config/groups.replicas 1
ok
> set E /:shards/services {"prefix":"/:services","slots":1,"groups":[1]}
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
A

# B lacks one entry when its promotion begins, and dies. The map replaces it with C.

> stall B 5000
> set E /data/key 1
ok
> set E /:config/groups.replicas 2
ok
> until group wanted E 1 = AB
> run 150
> kill B
> stall B 0
> until group wanted E 1 = AC
> run 10

# Slow disks delay the commit of the removal, and B returns meanwhile.

> stall C 3000
> stall D 1000
> stall E 1000
> later remove B E
> run 100
> start B
> run 10000
> set E /data/key 2
ok

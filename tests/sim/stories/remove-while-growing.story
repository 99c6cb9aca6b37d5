# A member that is down is not removed while the promotion of another member is not committed. A
# power failure can undo that promotion, and the group then needs the member for a majority.

> members 7
> lead F
ok
> set F /:config/groups.replicas 2
ok
> set F /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group leader A 1
A
> set F /:config/groups.replicas 3
ok
> until group voters C 1 = AB
> run 20

# The promotion waits behind another write, and so never reaches a disk.

> stall A 5000
> stall B 5000
> stall C 5000
> set F /plain 1
ok
> until group reported F 1 = ABC
> kill B
> run 10
> later remove B F
> run 1000
> power A
> power C
> stall A 0
> stall B 0
> stall C 0
> start A
> start B
> start C
> run 10000
> set F /data/key 1
ok

# A member that is down is not removed while a group needs it for a majority, although that group
# still reports a leader.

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

# The map wants a third voter, which is not ready to vote.

> late C 3000
> set E /:config/groups.replicas 3
ok
> until group wanted E 1 = ABC
> kill B
> run 10
> later remove B E
> run 5000
> start B
> run 5000
> set E /data/key 1
ok

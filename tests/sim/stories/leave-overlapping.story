# The only voter of a group leaves, and then its successor, before the first removal has ended.

> members 5
> lead E
ok
> set E /:config/groups.replicas 1
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> set E /data/key 1
ok
> group voters A 1
A
> late B 6000
> remove A E
a membership change is under way
> leaving E
A is leaving, and waits for 1 of the groups: group 1 is moving from A to B
> late C 9000
> until group voters A 1 = AB
> remove B E
a membership change is under way
> leaving E
A is leaving, and waits for 1 of the groups: group 1 is moving from A, B to C. B is leaving, and waits for 1 of the groups: group 1 is moving from A, B to C

# The group needs the member that it is moving from.

> remove B E
ok
> remove A E
ok
> run 1000
> group voters C 1
C
> leaving E
nobody
> set E /data/key 2
ok

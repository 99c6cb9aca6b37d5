# A member that is leaving becomes the only voter, so it has to stay. It takes over the group of the
# demoted member, which could not schedule services there.

> members 3
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
A
> lead C
ok
> late B 6000
> remove A C
a membership change is under way
> run 10000
> group voters B 1
B
> lead A
ok
> demote C A
ok
> demote B A
ok
> run 5000
> group voters A 1
A

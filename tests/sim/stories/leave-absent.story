# A member that is dead or cut off leaves its group before its successor has a replica. The cluster
# removes it only after that, also if it was the group's leader.

> members 7
> lead G
ok
> set G /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> group leader A 1
A
> late D 9000
> late E 9000
> late F 9000
> late G 9000
> kill A
> remove A G
ok
> group voters B 1
BC
> set G /data/key 1
ok
> until group voters B 1 = BCD
> run 1000

> cut C BDEFG
> remove C G
ok
> run 3000
> group voters B 1
BDE
> set G /data/key 2
ok

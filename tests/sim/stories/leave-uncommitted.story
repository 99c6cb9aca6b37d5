# A group's leader is cut off just before it logs the removal of a voter. It still reports its new
# voters, but the next leader undoes that change. So the member stays in the cluster until then.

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
> later remove B G
> until group voters D 1 = ABCD
> run 20
> cut A BCD
> until group reported G 1 = ACD
> group voters C 1
ABCD
> run 100
> voters G
7
> run 3000
> voters G
6
> group voters C 1
ACD
> set G /data/key 1
ok

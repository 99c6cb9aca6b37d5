# The source of a move loses its majority after the target has taken the slot, and before it has
# released it. So the map keeps naming the source, and reads and writes must still reach the target.

> members 3
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/other {"prefix":"/other","slots":3,"groups":[1,2,3]}
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[2]}
ok
> run 5000
> group reported A 2
A
> group reported A 3
C
> set A /data/key 1
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[3]}
ok
> until group moves A 3 = done
> kill A
> run 5000
> group moves B 2
pending
> read B /data/key
1
> set B /data/key 2
ok
> read C /data/key
2

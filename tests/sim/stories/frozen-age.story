# The target of a move is lost after it has taken the slot, and before the source knows that. The
# source's frozen copy is not current, although its replica is.

> members 3
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/other {"prefix":"/other","slots":3,"groups":[1,2,3]}
ok
> run 5000
> group reported A 3
C
> age A /:services/x
current
> set A /:shards/services {"prefix":"/:services","slots":1,"groups":[3]}
ok
> until group moves C 3 = done
> cut C AB
> run 3000
> age A /:services/x
outdated
> age A /plain
current

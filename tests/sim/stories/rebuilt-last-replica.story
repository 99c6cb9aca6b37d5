# A rebuild sets each replica aside, because it may be the last one of its group.

> members 2
> roomy
> restart A 1
> restart B 1
> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 10000
> set A /data/key 1
ok
> set A /plain 2
ok
> run 1000

# The member deletes these files when it has refilled all its replicas.

> disk force A
ok
> disk aside A
2
> start A
> run 10000
> disk aside A
0

# Without space for the files, the replicas are emptied all the same.

> power A
> disk fill A
> disk force A
ok
> disk aside A
0
> disk free A
> start A
> run 10000
> set A /data/key 3
ok
> run 1000

# The second member is rebuilt when the first has group 0 again, and not yet group 1.

> disk force A
ok
> late A 8000
> start A
> run 4000
> set A /plain 5
ok
> disk aside A
2
> disk force B
ok
> start B
> run 10000

# That group does not go on empty, and the files outlast restarts and further rebuilds.

> set A /data/key 4
no quorum, not done
> disk aside A
2
> disk force B
ok
> start B
> run 10000
> disk aside B
3
> power A
> power B
> disk recover A
without losses: 3 5
> disk recover B
without losses: 3 5

# A watch begins at a member whose replica of group 1 still has a slot that has arrived in group 2.
# It must not start there in group 1 and after the arrival in group 2. It would report an old change
# of a key, and skip a newer one. Only the history of group 2 tells of the arrival: the map no longer
# has the move, and the member gets no reports from the leader of group 1.

> members 3

# C is to catch up from the logs, because a snapshot would end the watch.

> roomy
> kill A
> kill B
> kill C
> start A
> start B
> start C

> lead B
ok
> set B /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 3000
> group leader B 1
A
> cut A C
> set B /data/key first
ok
> set B /:shards/data {"prefix":"/data","slots":1,"groups":[2]}
ok
> run 5000
> set B /data/key second
ok

# Another slot arrives in group 2, so the last arrival is not the one that matters.

> set B /:shards/other {"prefix":"/other","slots":1,"groups":[2]}
ok
> run 3000

# The first attempt comes before any message has crossed the link.

> mend
> until watch C /data/* = ok
> run 3000
> set B /data/key third
ok
> run 1000
> events
/data/key=third

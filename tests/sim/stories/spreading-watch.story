# A watch begins while group 0 has all its keys. They have been in group 1 before, and go there
# again. The watch seeks its start in group 1 at a replica that still has them from the first time.
# It must not start there, or it would report an old change.

> members 3

# C is to catch up from the logs, because a snapshot would end the watch.

> roomy
> kill A
> kill B
> kill C
> start A
> start B
> start C

> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> cut AB C
> run 3000
> set A /data/key old
ok
> unset A /:shards/data
ok
> run 5000
> watch A /data/*
ok
> set A /data/key first
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> events
/data/key=first

> seek C
ok
> run 2000
> set A /data/key second
ok
> events
none
> mend
> run 5000
> events
/data/key=second

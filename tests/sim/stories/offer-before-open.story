# The leader of a group offers its snapshot before a rebuilt member has opened its replica. It must
# offer the snapshot again at once, and not after the long timeout of an install.

> members 3
> lead A
ok
> set A /:shards/sim {"prefix":"/sim","slots":1,"groups":[1]}
ok
> run 3000
> group leader A 1
A
> disk force C
ok
> write A 20 5
ok
> late C 1500
> start C
> run 5000
> group voters C 1
ABC
> kill B
> run 1000
> put A 1 10
ok

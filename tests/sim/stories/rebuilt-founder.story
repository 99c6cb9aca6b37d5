# The first member of a cluster that has grown is rebuilt. Its log begins with a configuration in
# which it votes alone, and it must not lead on that.

> members 1
> put A 1 10
ok
> disk force A
conflict
> start A
> join B A
ok
> run 2000
> promote B A
ok
> put A 1 11
ok

# The other voter has lost its majority meanwhile, and needs the vote of the empty member.

> disk force A
ok
> run 2000
> start A
> run 4000
> get A 1
11

# An empty member does not help to elect one that lacks what it had. Old entries could bring back a
# client that it has seen removed, so it refuses clients until it has caught up.

> join C A
ok
> run 2000
> promote C A
ok
> lead A
ok
> kill C
> put A 1 12
ok
> kill B
> disk force A
ok
> start A
> start C
> run 5000
> who AC
none of them leads, 0 of 2 know a leader
> disk serves A
only administrators
> start B
> run 4000
> get C 1
12
> disk serves A
all clients
> settle
all have the same

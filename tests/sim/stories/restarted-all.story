# All members restart. Each tells the others that it knows no leader, so they elect one long before
# an election timeout has passed.

> members 3
> lead C
ok
> run 1000
> kill A
> kill B
> kill C
> start A
> start B
> start C
> run 150
> who ABC
one of them leads, 3 of 3 know a leader

# A majority restarts while the leader lives. It stays the leader.

> lead C
ok
> run 1000
> kill A
> kill B
> start A
> start B
> run 500
> who C
one of them leads, 1 of 1 know a leader
> settle
all have the same

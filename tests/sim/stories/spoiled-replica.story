# A follower's replica differs, although its log is right. It stops, and is rebuilt.

> members 3
> lead A
ok
> put A 1 10
ok
> run 1000
> disk spoil B
> put A 2 20
ok
> run 2000
> disk alerts B
it refuses to start
> disk alerts C
another member has diverged
> disk rebuild B
ok
> start B
> run 3000
> local B 1
10

# The leader is judged like the others: it stops, and they do not.

> disk spoil A
> put A 2 21
ok
> run 3000
> disk alerts A
it refuses to start
> who BC
one of them leads, 2 of 2 know a leader
> disk rebuild A
ok
> start A
> run 3000

# Two voters that differ cannot tell which one is right, so neither stops. The third decides.

> lead A
ok
> kill C
> disk spoil B
> put A 2 22
ok
> run 3000
> disk alerts A
the voters differ
> who AB
one of them leads, 2 of 2 know a leader
> start C
> run 3000
> disk alerts B
it refuses to start
> disk agree A
all that serve have the same

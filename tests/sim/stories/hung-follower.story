# The disk of a follower hangs while much is written. It takes only a bounded part into memory, and
# catches up later.

> members 3
> lead A
ok
> stall C 120000
> fill A 4 150
ok
> disk backlog C
below 34 MiB
> who ABC
one of them leads, 3 of 3 know a leader
> run 130000
> disk backlog C
below 1 MiB
> kill B
> put A 1 10
ok
> get C 1
10

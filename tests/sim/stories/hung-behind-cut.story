# The leader reaches a majority, but one of it cannot write. Its other follower reaches the two
# members that are cut off from the leader, and takes over.

> members 5
> lead A
ok
> cut A DE
> run 30000
> who A
one of them leads, 1 of 1 know a leader
> stall C 60000
> put A 1 10
ok
> run 1000
> who B
one of them leads, 1 of 1 know a leader
> put A 1 11
ok

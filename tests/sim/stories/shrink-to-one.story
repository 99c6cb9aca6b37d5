# Two voters become one, and that one goes on by itself.

> members 1
> lead A
ok
> join B A
ok
> run 500
> promote B A
ok
> put B 1 10
ok

# The leader is gone while its own disk is about to write the demotion of the other, who is
# not told before. It was kept, and the leader goes on alone. Chance decides that, so another time
# of the run may be needed if a member draws other random numbers.
> lead A
ok
> stall A 1000
> later demote B A
> run 200
> voters A
1
> voters B
2
> power A
> run 3000
> start A
> run 3000
> voters A
1
> lead A
ok
> promote B A
ok

# The leader is gone when the demotion of the other is on its own disk, and the other has not
# heard of it. It goes on alone, and the other hears.
> cut A B
> later demote B A
> run 20
> voters A
1
> voters B
2
> power A
> mend
> run 3000
> who B
none of them leads, 0 of 1 know a leader
> start A
> put A 1 11
ok
> demote B A
invalid argument
> settle
all have the same

# The first needs the second no more; nor does the second lead by itself.
> kill B
> put A 1 12
ok
> kill A
> start A
> put A 1 13
ok
> kill A
> start B
> run 3000
> who B
none of them leads, 0 of 1 know a leader
> start A
> settle
all have the same

# A leader that is to leave hands over first, and the other is left alone.
> promote B A
ok
> lead A
ok
> remove A A
ok
> lead B
ok
> put B 1 14
ok
> get B 1
14

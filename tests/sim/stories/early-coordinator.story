# A member coordinates a transaction over groups right after its start, before it knows the time.
# The time of the home is decades ahead of its own then. That lead must not be added to later
# deadlines, or the home would keep those decisions for decades.

> members 2
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/sim {"prefix":"/sim","slots":3,"groups":[1,2,3]}
ok
> run 10000
> replica A 1
voter, asleep, 0 entries not applied
> replica A 3
voter, asleep, 0 entries not applied

# Keys 0 and 1 are in one of these groups, which is the home, and key 3 is in the other. A is their
# only voter, so it commits without having heard the clock of B.

> cut A B
> kill A
> start A
> both A 0 3
ok
> mend
> run 5000
> both A 1 3
ok
> decisions A
1
> run 5000
> decisions A
0

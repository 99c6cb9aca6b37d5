# A member that has fallen back to the default election timeout keeps the heartbeat of
# failover.time. The other members still have the short timeout, and would depose it in each group
# that it leads.

> members 3 failover.time
> lead A
ok
> set A /:config/failover.time 1200ms
ok
> set A /:shards/data {"prefix":"/data","slots":3,"groups":[1,2,3]}
ok
> run 10000
> timeout C
100 ms

# C hears a majority, but no leader.

> cut A C
> run 4000
> mend
> run 25000
> timeout A
100 ms
> timeout B
100 ms
> timeout C
1000 ms

# C leads group 1, whose followers stay asleep from one beat to the next.

> replica B 1
voter, asleep, 0 entries not applied
> run 70
> replica B 1
voter, asleep, 0 entries not applied
> run 70
> replica B 1
voter, asleep, 0 entries not applied
> run 70
> replica B 1
voter, asleep, 0 entries not applied
> run 70
> replica B 1
voter, asleep, 0 entries not applied

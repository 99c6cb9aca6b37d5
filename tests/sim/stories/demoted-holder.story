# The only voter of a group is demoted in the cluster. The member that is to take the group over
# restarts before it has got an entry, and so forgets all reports. The map still names the former
# voter, so it is believed at once, and not only after 8 election timeouts.

> members 2
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/sim {"prefix":"/sim","slots":1,"groups":[1]}
ok
> run 3000
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[2]}
ok
> run 5000
> replica A 2
none
> replica B 2
voter, asleep, 0 entries not applied
> set A /data/key 1
ok
> demote B A
ok
> cut A B
> run 400
> kill A
> start A
> run 400
> mend
> run 1400
> replica A 2
voter, asleep, 0 entries not applied
> set A /data/key 2
ok

# The former voter gives its replica up all the same.

> run 3000
> replica B 2
none

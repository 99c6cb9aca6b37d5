# A member that is demoted leads its groups until other members have taken them over, and runs their
# deciders. The home refuses the decisions of a learner. So it must prepare nothing: its attempts
# would fill the log of the group, and the replica that is to replace it might never catch up.

> members 2
> lead A
ok
> set A /:config/groups.replicas 1
ok
> set A /:shards/far {"prefix":"/far","slots":2,"groups":[1,2]}
ok
> run 10000
> replica B 2
voter, asleep, 0 entries not applied
> step B /far/0 /plain
ok
> step B /far/1 /plain
ok

# B is refused at once, and does not try until the timeout.

> run 10000
> demote B A
ok
> run 5
> replica B 2
voter, asleep, 0 entries not applied
> step B /far/0 /plain
not the leader, not done
> step B /far/1 /plain
not the leader, not done

# Its successor takes the steps.

> run 10000
> replica B 2
none
> step A /far/0 /plain
ok
> step A /far/1 /plain
ok

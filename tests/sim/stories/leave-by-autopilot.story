# Autopilot removes a dead learner only after the group in which it votes has given it up.

> members 4
> lead A
ok
> set A /:config/groups.learners 1
ok
> set A /:config/groups.replicas 4
ok
> demote D A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABCD
> set A /:config/autopilot.stable_after 1s
ok
> set A /:config/autopilot.remove_after 2s
ok
> set A /:config/autopilot.voters 3
ok
> kill D
> until group leavers A 1 = D
> group voters A 1
ABCD
> until group leavers A 1 = ?
> group voters A 1
ABC
> until group leavers A 1 = none

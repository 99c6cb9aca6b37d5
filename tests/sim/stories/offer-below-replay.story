# A member that starts applies its log ahead of raft. The leader contradicts the end of that log, and
# offers a snapshot that the replica has passed. The member must catch up without that file, which
# below cluster version 7 has the name of its own.

> members 3
> lead B
ok
> join D B
ok
> run 1000
> write B 20 2
ok
> run 200

# A takes a snapshot after more changes than its log keeps. C has them, and is killed before its own.

> kill A
> run 10000
> start A
> late A 3000
> lead A
ok
> late C 13000
> promote D A
ok
> demote D A
ok
> promote D A
ok
> demote D A
ok
> promote D A
ok
> demote D A
ok
> promote D A
ok
> demote D A
ok
> promote D A
ok
> run 10000
> put A 1 10
ok
> put A 1 11
ok

# C's log ends with a write that nobody else has.

> lead C
ok
> cut C ABD
> put C 1 12
no quorum, may have been done
> kill C
> mend
> lead A
ok
> put A 1 13
ok
> start C
> run 3000
> settle
all have the same
> fetched C
no

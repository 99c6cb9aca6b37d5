# A member has missed only entries of raft itself, so the leader's snapshot has the name of its own
# one, and other bytes. It must catch up, and keep the file that its log names.

> members 3
> lead B
ok
> join D B
ok
> run 1000
> write B 20 2
ok
> run 200

# C takes a snapshot of the quiet log. A takes its own after more changes than its log keeps.

> kill A
> run 10000
> start A
> late A 3000
> lead A
ok
> kill C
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
> start C
> run 3000
> settle
all have the same
> restart C 1
> settle
all have the same

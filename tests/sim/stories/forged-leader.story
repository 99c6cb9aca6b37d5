# A learner forges messages of raft with a greater term.

> members 3
> lead A
ok
> join D A
ok
> run 500

# Neither a follower nor the leader takes it for a leader or a candidate, however long it tries.
> forge entries D B 40
ignored
> forge entries D A 40
ignored
> forge vote D B 40
ignored
> forge vote D A 40
ignored
> forge answer D B 40
ignored

# A correct learner may be ahead, too. The leader gives way, but only after 10 election timeouts.
> forge answer D A 9
ignored
> forge answer D A 3
believed
> run 3000
> lead A
ok

# A majority is enough to refuse it.
> kill A
> forge entries D B 40
ignored
> put B 1 10
ok

# A member that hears no majority cannot check it, and believes it in the end.
> kill C
> run 3000
> forge vote D B 7
ignored
> forge vote D B 4
believed
> start A
> start C
> run 3000
> settle
all have the same

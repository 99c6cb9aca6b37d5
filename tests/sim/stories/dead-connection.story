# After a partition, a learner still has a connection that the leader has given up. It must find
# that out when the leader dials again, although it sends nothing by itself.

> members 3
> lead A
ok
> demote C A
ok
> run 1000
> cut AB C
> run 3000
> mend
> run 2000
> who C
none of them leads, 1 of 1 know a leader

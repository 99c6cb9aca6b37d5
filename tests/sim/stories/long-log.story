# Snapshots are late, so the log is long. Only its newest commands stay in memory. The leader reads
# the others from its disk for a member that was away.

> members 3
> lead A
ok
> kill C
> late A 600000
> late B 600000
> put A 1 10
ok
> write A 30 4
ok
> put A 1 11
ok
> put A 2 20
ok
> run 1000
> memory A
some only on disk, little in memory
> memory B
some only on disk, little in memory
> start C
> run 1000
> local C 2
20
> fetched C
no

# A member applies what its log knows to be committed when it starts, even without a leader.
> kill A
> kill B
> kill C
> start B
> run 2000
> local B 1
11
> memory B
some only on disk, little in memory
> start A
> start C
> settle
all have the same
> memory B
some only on disk, little in memory

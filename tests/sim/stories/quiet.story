# While nothing is written a much shorter log is worth a snapshot: all members take one then, and
# only one.

> members 3
> lead A
ok
> fill A 1 2
ok
> run 2000
> snapshots A
0
> run 10000
> snapshots A
1
> snapshots B
1
> snapshots C
1
> run 60000
> snapshots A
1
> settle
all have the same

# They have nothing new since that snapshot, so its file stays as it is after a restart.
> kill A
> kill B
> kill C
> start A
> start B
> start C
> run 60000
> snapshots A
0
> snapshots B
0
> snapshots C
0

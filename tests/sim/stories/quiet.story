# While nothing is written a much shorter log is worth a snapshot: all members take one then, and
# only one.

> members 3
> lead A
ok
> fill A 4 10
ok
> snapshots A
4
> snapshots B
4
> snapshots C
4
> run 10000
> snapshots A
5
> snapshots B
5
> snapshots C
5
> run 60000
> snapshots A
5
> settle
all have the same

# These two have nothing new since their last snapshot, so its file stays as it is after a restart.
> kill A
> kill B
> kill C
> start A
> start B
> start C
> lead C
ok
> run 60000
> snapshots A
0
> snapshots B
0

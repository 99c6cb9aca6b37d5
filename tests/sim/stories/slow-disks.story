# All disks are slow together, and each sync takes longer than an election timeout. The leader stays.

> members 3
> lead A
ok
> sync A 400
> sync B 400
> sync C 400
> put A 1 9
ok
> run 20000
> who A
one of them leads, 1 of 1 know a leader
> disk speeds A
A ok, B ok, C ok

# A transfer takes longer than raft waits for it, and is not reported as failed.
> sync A 150
> sync B 150
> sync C 150
> put A 1 9
ok
> run 2000
> transfer B A
ok
> lead A
ok
> sync A 400
> sync B 400
> sync C 400
> put A 1 9
ok
> run 2000

# If the leader fails, the others still elect the next one.
> kill A
> run 4000
> who BC
one of them leads, 2 of 2 know a leader
> put B 1 10
ok

# So do a fast and a slow voter.
> sync B 0
> sync C 200
> start A
> sync A 0
> run 5000
> lead A
ok
> put A 1 11
ok
> kill A
> run 4000
> who BC
one of them leads, 2 of 2 know a leader
> put B 1 12
ok

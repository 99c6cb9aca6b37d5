# A follower's disk goes back in an idle cluster. It says so, and catches up without a write.

> members 3
> lead A
ok
> put A 1 10
ok
> run 1000
> disk image C
> put A 1 11
ok
> run 1000
> disk restore C
> start C
> run 1000
> disk alerts C
its disk went back
> local C 1
11

# It goes back again while only the leader has its writes, and the leader is away. It elects one that
# lacks them. The old leader stops as soon as it hears the new one.

> disk image C
> kill B
> put A 2 20
ok
> put A 2 21
ok
> put A 2 22
ok
> disk doom A
> cut A BC
> disk restore C
> start B
> start C
> run 3000
> put B 3 30
ok
> mend
> run 4000
> disk agree B
all that serve have the same
> disk alerts A
it refuses to start
> disk alerts B
another member has diverged

# Only a member that has diverged is rebuilt without force. Then it serves and leads again.

> disk rebuild C
conflict
> start C
> disk rebuild A
ok
> start A
> run 3000
> lead A
ok
> get A 3
30
> disk alerts B
none
> disk agree A
all that serve have the same

# The leader hears a majority, but no majority can write. Every member says so. The leader stays,
# because no other could be elected, and it still confirms reads and renews leases.

> members 3
> lead A
ok
> put A 1 10
ok
> stall B 20000
> stall C 20000
> put A 1 11
timed out, may have been done
> run 2500
> disk current A
its cluster cannot commit
> disk current B
its cluster cannot commit
> disk ready A
its cluster cannot commit writes
> disk ready C
its cluster cannot commit writes
> margin A
-1
> who A
one of them leads, 1 of 1 know a leader
> get B 1
10
> run 20000
> disk current A
it is current
> disk ready C
it is ready
> run 12000
> margin A
1

# The same if the leader's disk hangs while a follower is down.
> kill C
> stall A 40000
> put B 1 12
timed out, may have been done
> run 30000
> transfer B A
busy
> who A
one of them leads, 1 of 1 know a leader
> disk current A
its cluster cannot commit
> disk current B
its cluster cannot commit
> run 10000
> disk current B
it is current
> put B 1 13
ok

# The cluster commits again, but one disk still hangs. libraft 0.22 applies committed entries before
# they are on that disk, so the replica is current. hung-after-stall.story tells this for 0.15.

> members 3
> lead A
ok
> put A 1 10
ok
> stall B 40000
> stall C 10000
> put A 1 11
timed out, may have been done
> run 2500
> disk current B
its cluster cannot commit
> run 6400
> disk current C
it is current
> disk current B
it is current
> local B 1
11

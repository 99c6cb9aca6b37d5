# The cluster commits again, but one disk still hangs. That replica has nothing that is newer than
# the stall, so it does not count as current for a moment.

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
it is behind
> local B 1
10

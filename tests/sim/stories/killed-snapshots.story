# A member is killed during each of its snapshots. Its log still takes no more than twice its limit.

> members 1
> run 500
> late A 60000
> fill A 4 40
timed out, not done
> kill A
> late A 60000
> start A
> run 500
> fill A 4 10
timed out, not done
> kill A
> late A 60000
> start A
> run 500
> fill A 4 10
timed out, not done
> kill A
> late A 60000
> start A
> run 500
> fill A 4 10
timed out, not done
> kill A
> late A 60000
> start A
> run 500
> fill A 4 10
timed out, not done
> kill A
> late A 60000
> start A
> run 500
> fill A 4 10
timed out, not done
> log A
2 times its limit
> late A 0
> run 60000
> settle
all have the same

# A log that grew during a snapshot keeps its segments for the next time, until writing pauses.

> members 3
> lead A
ok
# The first segments have another size, and are not recycled.
> write A 4 50
ok
> late C 2000
> write A 4 50
ok
> log C
2 times its limit
> run 2500
> log C
0 times its limit
> segments C
1 times its limit
> run 10000
> segments C
0 times its limit

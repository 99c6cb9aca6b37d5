# The leader's links lose packets, but too few for an election. It hands over all the same, because
# renewals of leases would wait for its retransmissions. One lossy link is no reason.

> members 3 failover.time
> lead A
ok
> timeout A
1000 ms
> drop A B 100
> shake 60 0
0 elections
> drop A C 100
> run 8000
> who BC
one of them leads, 2 of 2 know a leader
> shake 300 0
0 elections

# If all links are lossy, no voter would do better. Leadership stays once the members know that.

> mend
> run 60000
> drop A BC 50
> drop B C 50
> run 60000
> shake 600 0
0 elections

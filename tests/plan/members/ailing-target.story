# A service avoids a host whose disk hangs, although that host still has its lease.
given web runs on n1 as {"failures_max":1}
when n1 becomes the leader
when 500 ms pass
when the disk of n2 stalls for 20000 ms
when an operator changes web by {"priority":1}
when 3000 ms pass
when web crashes on n1
then web is ready on n3 within 3 s

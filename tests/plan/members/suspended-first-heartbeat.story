# A host is suspended just after its member's start. The first heartbeats wait in a socket meanwhile.
given web runs on n1 as {}
when n3 becomes the leader
when 500 ms pass
when the replica of group 0 on n2 lags
when the member of n2 restarts
when 10 ms pass
when host n2 is suspended for 6000 ms
when the replicas on n2 catch up
when 1000 ms pass
when the member of n1 is killed
when the member of n3 is killed
when 5100 ms pass
then n2 calls web Unconfirmed for 1 s
when the member of n1 restarts
then n2 calls web Ready within 10 s

# The heartbeats that have waited for a paused member do not make its replica current.
given web runs on n1 as {}
when n3 becomes the leader
when the member of n2 is paused for 6000 ms
when 1000 ms pass
when the member of n1 is killed
when the member of n3 is killed
when 5100 ms pass
then n2 calls web Unconfirmed for 1 s
when the member of n1 restarts
then n2 calls web Ready within 10 s

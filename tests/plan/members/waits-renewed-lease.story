# A renewal gives the full time, also if the lease had a checkpoint and the leader changes at once.
given web runs on n3 as {}
when n1 becomes the leader
when a client gets a lease of 10000 ms
when 9000 ms pass
when the client renews its lease
when n2 becomes the leader
then the lease exists for 11 s
then the lease has ended within 1 s

# A late renewal of a short lease waits for no disk that is slow, or that hangs.
given web runs on n3 as {}
when n1 becomes the leader
when 5000 ms pass
when a client gets a lease of 10000 ms
when each sync takes 4000 ms
when 7500 ms pass
when the client renews its lease
then the lease exists for 10 s

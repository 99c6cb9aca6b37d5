# A follower counts the time since the last checkpoint, so an election loses none of it.
given web runs on n3 as {}
when n1 becomes the leader
when a client gets a lease of 200000 ms
when 215000 ms pass
when n2 becomes the leader
then the lease exists for 9 s
then the lease has ended within 2 s

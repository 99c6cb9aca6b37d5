# The time without a majority counts against no host and no lease.
given web runs on n3 as {}
when n1 becomes the leader
when a client gets a lease of 20000 ms
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 9000 ms pass
when the link between n1 and n2 is cut
when 100000 ms pass
when the links are mended
then web is ready on n3 within 10 s
then the lease exists for 2 s
then the lease has ended within 13 s
then web is ready on n3

# A quota that refuses every checkpoint keeps no host from its lease.
given web runs on n3 as {}
when n1 becomes the leader
when a client gets a lease of 60000 ms
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 1000 ms pass
given the setting quota.bytes is 1
when 6000 ms pass
when the links are mended
then web has a process on n3 for 30 s
when the client renews its lease
then the lease exists for 60 s

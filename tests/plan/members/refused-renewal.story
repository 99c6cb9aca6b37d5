# A host whose renewal is refused for a moment asks again at once, and so has most of its lease.
given web runs on n3 as {}
when n1 becomes the leader
when 5000 ms pass
when the leader refuses a renewal of n3
when 500 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
then web has a process on n3 for 9 s

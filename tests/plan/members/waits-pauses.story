# A gap in the majority puts a failover off only by its own length, and that of the election which
# may follow. Each pause takes 1.5 s.
given web runs on n3 as {}
when n1 becomes the leader
when 3000 ms pass
when host n3 is switched off
when the follower among n1 and n2 is paused every 6500 ms
then web runs nowhere for 27 s
then web runs somewhere within 14 s

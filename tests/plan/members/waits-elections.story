# Elections put off neither a failover nor the verdict on a member.
given web runs on n3 as {}
when n1 becomes the leader
when 3000 ms pass
when host n3 is switched off
when n1 and n2 take turns to lead every 3500 ms
then web runs nowhere for 27 s
then web runs somewhere within 6 s
then the health of n3 is Failed within 2 s
then the health of n3 is Failed for 10 s

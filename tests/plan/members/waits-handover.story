# A clean transfer delays no failover, even if no leader stays long enough to write a checkpoint.
given web runs on n3 as {}
when n1 becomes the leader
when 3000 ms pass
when host n3 is switched off
when n1 and n2 take turns to lead every 300 ms
then web runs nowhere for 27 s
then web runs somewhere within 5 s

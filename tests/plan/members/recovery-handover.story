# The wait after a recovery goes on after a handover of leadership.
given web runs on n1 as {}
when an operator stops web
then web runs nowhere within 5 s
when 1000 ms pass
given the cluster was recovered
when an operator starts web
when n2 becomes the leader
then web runs nowhere for 55 s
when n3 becomes the leader
then web runs somewhere within 35 s

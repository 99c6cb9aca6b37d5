# A renewal tells of a lapse that has ended. The lease that this renewal gets is the next one, so its
# lapse counts although no other renewal came in between.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the member of n3 is killed
when 6800 ms pass
when the member of n3 restarts
when 100 ms pass
when the member of n3 is paused for 1200 ms
when 1100 ms pass
then web runs nowhere
then the probation of n3 is Warned within 6 s
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 13000 ms pass
when the links are mended
then web is ready on another host than n3 within 7 s
then the probation of n3 is Recovering within 3 s

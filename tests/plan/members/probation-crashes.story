# A member that keeps crashing does not live until its next regular renewal, so it tells of a lapse at once.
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
when 700 ms pass
when the member of n3 is killed
then the probation of n3 is Warned within 2 s

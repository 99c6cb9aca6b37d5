# A member restarts and renews in time, but the new lease reaches the guard after the old one has
# expired. Neither the leader nor the new process sees that lease end. The stopped unit shows it.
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
then web is ready on n3 within 5 s
then the probation of n3 is Warned for 30 s

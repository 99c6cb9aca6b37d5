# The leader hears the first renewal of a restarted member in time, but that lease takes effect only
# after more than half its length. The stopped unit shows the lapse.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the member of n3 is killed
when 6800 ms pass
when the member of n3 restarts
when 100 ms pass
when the member of n3 is paused for 6000 ms
when 5900 ms pass
then web runs nowhere
then the probation of n3 is None
then the probation of n3 is Warned within 3 s
then web is ready on n3 within 5 s
then the probation of n3 is Warned for 30 s

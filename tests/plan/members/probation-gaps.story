# Gaps in the leadership that each lease outlasts excuse no lapse, however often they come.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when the member of n1 is paused for 3000 ms
when 8000 ms pass
when the member of n1 is paused for 3000 ms
when 8000 ms pass
when the member of n1 is paused for 3000 ms
when 8000 ms pass
then the probation of n3 is Warned
then the probation of n1 is None
then the probation of n2 is None

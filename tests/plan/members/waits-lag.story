# A member that is heard but stores nothing is Degraded, although no leader waits long for it.
when n1 becomes the leader
when 11000 ms pass
when the replica of group 0 on n3 lags
when n1 and n2 take turns to lead every 3500 ms
then the health of n3 is Degraded within 10 s
then the health of n3 is Degraded for 15 s
when the replicas on n3 catch up
then the health of n3 is Healthy within 2 s
then the health of n3 is Healthy for 15 s
then no member has a checkpoint within 2 s

# A replica that lags now and then costs its host the lease, although all links work.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the replica of group 0 on n3 lags
when a client gets a lease of 5000 ms
when 10500 ms pass
when the replicas on n3 catch up
then the probation of n3 is Warned within 4 s
then web is ready on n3 within 5 s
when 5000 ms pass
when the replica of group 0 on n3 lags
when a client gets a lease of 5000 ms
when 10500 ms pass
when the replicas on n3 catch up
then web is ready on another host than n3 within 8 s

# An operator ends the probation.
then the probation of n3 is Recovering within 3 s
when an operator undrains n3
then the probation of n3 is None within 1 s
then the probation of n3 is None for 20 s

# Likewise if it is connected to that leader, but gets no entries of group 0.
given services are sharded
given web runs on n1 as {"stop_timeout":1000}
when n2 becomes the leader
when 15000 ms pass
when the replica of group 0 on n1 lags
then web is ready on another host than n1 within 33 s

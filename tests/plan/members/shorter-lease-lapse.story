# A unit may still be stopping after the end of a long lease. So a host without a lease does not
# record a shorter one, or the leader would not wait for that stop.
given the setting host.lease is 10s
given web runs on n3 as {"stop_timeout":2000}
given web stops slowly on n3
when an operator gives n3 up
given the setting host.lease is 1s
then web has a process on n3 for 11 s
then web is ready on another host than n3 within 10 s

# The guard may still have the long lease of the member's previous run. So a new run does not record
# a shorter lease before the long one is over, or the leader would not wait long enough.
given the setting health.degraded_after is 500ms
given the setting health.failed_after is 1s
given the setting host.lease is 10s
given web runs on n3 as {"stop_timeout":100}
when the member of n3 is killed
given the setting host.lease is 1s
when the member of n3 loses its systemd
when the member of n3 restarts
when 1500 ms pass
when the member of n3 is killed
then web has a process on n3 for 5 s
then web is ready on another host than n3 within 15 s

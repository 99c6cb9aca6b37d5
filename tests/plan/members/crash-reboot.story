# A host that has crashed waits for one fence from its last renewal, and no longer. Its service does
# not count as ready meanwhile.
given the setting health.failed_after is 2m
given web runs on n3 as {}
when n1 becomes the leader
when 3000 ms pass
when host n3 boots
then web is not ready: n3 crashed within 1 s
then web is ready only while it runs for 20 s
then web runs nowhere
then web is ready only while it runs for 7 s
then web is ready on n3
# The time for which the host was off counts. A second lapse would put the host on probation.
when an operator undrains n3
when host n3 is switched off
when 27000 ms pass
when host n3 boots
then web has a process on n3 within 3 s

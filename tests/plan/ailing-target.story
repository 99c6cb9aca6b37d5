# A failover avoids a host that has missed a renewal, although its node is still Healthy. The
# service would wait for a second fence there.
given the setting health.failed_after is 10s
given host a
given host b
given host c
given web runs on a
when host a is cut off
then web runs nowhere within 6 s
when 11 s pass
when host b is cut off
then web runs on c within 6 s

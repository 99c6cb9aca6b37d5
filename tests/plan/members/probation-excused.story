# Neither an outage of the whole site nor a clean reboot counts against a host.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the link between n1 and n2 is cut
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 20000 ms pass
when the links are mended
then web is ready on n3 within 10 s
when 25000 ms pass
when the link between n1 and n2 is cut
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 20000 ms pass
when the links are mended
then web is ready on n3 within 10 s
then the probation of n3 is None for 25 s
then the probation of n1 is None
then the probation of n2 is None
then web is ready on n3
when host n2 shuts down
when 20000 ms pass
when host n2 boots
when 15000 ms pass
when host n2 shuts down
when 20000 ms pass
when host n2 boots
when 15000 ms pass
then the probation of n2 is None for 10 s

# This host has no stop to report yet, and each of its renewals would restart the fence. So the leader
# refuses them after the third lapse, but only until the service has left.
given web runs on n3 as {"stop_timeout":20000}
given web stops slowly on n3
when n1 becomes the leader
when 25000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 12000 ms pass
when the links are mended
when 8000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 12000 ms pass
when the links are mended
when 8000 ms pass
when the link between n1 and n3 is cut
when the link between n2 and n3 is cut
when 12000 ms pass
when the links are mended
then the probation of n3 is Fencing
when n2 becomes the leader
then the probation of n3 is Fencing for 45 s
then web is ready on another host than n3 within 10 s
then the probation of n3 is Recovering within 3 s

# A host that shuts down without a quorum ends its boot too, but only when its unit is down. So the
# site waits for no fence when it returns.
given web runs on n3 as {}
given web stops slowly on n3
when host n1 shuts down
when host n2 shuts down
then the member of n1 has ended within 5 s
then the member of n2 has ended within 5 s
when host n3 shuts down
when 5000 ms pass
then the member of n3 has ended within 6 s
then web runs nowhere
when host n1 boots
when host n2 boots
when host n3 boots
then web runs somewhere within 5 s

# The wait names the cause if a host cannot look at its units.
given host a
given host b
given db runs on a
when the cluster is restored
when host a boots
when host b boots
when host a joins again
when host b joins again
when host b cannot write its hold
then the fence has the word lease; within 30 s
when host b can write its hold
then db is Running within 90 s

# A client has written the record of c, whose member is no host.
given host c
when the node record of c says member 0 lease 0
when the cluster is restored
when all leaders restart
when host a boots
when host b boots
when host a joins again
when host b joins again
when host c joins again
when host c is cut off
when the node record of c says member 0 lease 0
then db is Running within 90 s
then the node record of c lacks "member"

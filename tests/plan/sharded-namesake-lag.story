# The leader of the system group gives a node to a new member, and has never seen that the old one
# has the data of a service.
given services are sharded
given host a
given host b
when the leaders lose sight of each other
when the directory /d on a is filled
given db runs on a data {"path":"/d"}
when an operator stops db
then db is Stopped within 3 s
when host a is removed from the cluster
when host a joins again
then the node record of a has "member":9 within 5 s
when an operator starts db
then db runs nowhere for 10 s
then db says --current NODE

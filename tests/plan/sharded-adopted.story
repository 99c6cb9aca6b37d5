# A group cannot check the node of an adopted service. Its leader gives no token for a node that no
# member has claimed, which could never start the service. It waits for the longest lease instead.
given services are sharded
given host a
given host b member 0
when host b is cut off
given web is to run owner "b" node "b" seen_node "b"
then web says not adopted within 2 s
then web runs nowhere for 60 s
then web runs on a within 40 s

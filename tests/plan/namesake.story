# A member is removed while its host runs a service, and another one joins under its name at once.
given host a
given host b
given web runs on a
then the record of web has "node_members":[{"node":"a","member":1}]
given old is to run prefer a
then old runs on a within 3 s
when an operator stops old
then old is Stopped within 3 s
given tool is not installed on a
given tool runs on b
when the node record of a says labels {"disk":"old"} taints ["old"]
when host a is cut off
when host a is removed from the cluster

# Its report ends at once, although its node's record stays for the fence.
then host a reports no unit within 2 s
then host a is Failed
when host a boots
when host a is back
when host a joins again

# It neither runs the service nor reports its stop, so the fence is not cut short.
then web runs nowhere for 10 s
then web runs on b within 30 s
then the record of web has "node_members":[{"node":"b","member":2}]
then the node record of a has "member":9 within 5 s
then the record of old has "seen_node":"a@former" within 2 s
then the node record of a lacks "old"

# A start prefers the name, and then the record has the new member.
when an operator starts old
then old runs on a within 5 s
then the record of old has "node_members":[{"node":"a","member":9}]

# A maintenance ends with its member.
when an operator stops old
then old is Stopped within 3 s
when the maintenance of a begins
when host a is removed from the cluster
when host a joins again
then the node record of a has "member":10 within 5 s
when an operator starts old
then old runs on a within 5 s
then the waiver of old is None

# Below cluster version 6 a record has no ids, so the data on a node is forgotten with its record.
given the cluster has version 5
given host a
given host b
given host c
when the directory /d on a is filled
when the directory /e on b is filled
given db runs on a data {"path":"/d"}
given log is to run data {"path":"/e"} prefer b
then log runs on b within 3 s
when an operator stops db
when an operator stops log
then db is Stopped within 3 s
then log is Stopped within 3 s
when host a is removed from the cluster
then host a has no record within 5 s
when host a joins again
when an operator starts db
then db runs nowhere for 10 s
then db says --current NODE

# An upgrade writes no record. A record gets the id of a host before that loses its node.
given the cluster has version 6
then nothing is written for 5 s
when host b is removed from the cluster
then host b has no record within 5 s
then the record of log has "node_members":[{"node":"b","member":2}]
when host b joins again
when an operator starts log
then log runs nowhere for 10 s
then log says --current NODE

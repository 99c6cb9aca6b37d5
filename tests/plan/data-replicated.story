# A service with replicated data goes only to a node whose copy is current.
given host a
given host b cpu 8000
given host c cpu 2000
when the directory /d on a is filled
given db runs on a cpu 1000 data {"path":"/d","replicated":true}
then a failover of a would give db:nowhere
when the directory /d on a gets a copy as /d on b
when the directory /d on a gets a copy as /d on c
when a client sets data_nodes of db to ["a","c"]
then a failover of a would give db:c
when host a is cut off
then db runs on c within 60 s

# An owner whose copy is outdated loses the service. Without a current copy it waits.
when a client sets data_nodes of db to []
then db says no node has a current copy of its data within 3 s
then db runs nowhere for 20 s
when a client sets data_nodes of db to ["b"]
then db runs on b within 3 s

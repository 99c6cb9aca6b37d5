# The disk of a Primary fails. Its monitor leaves only the peer in the list, under the running unit.
given host a
given host b
given host c cpu 8000
when the directory /d on server is filled
given db is defined data {"path":"/d","drbd":"r0"} prefer a
when an operator starts db
then db runs on a within 5 s
when a client sets data_nodes of db to ["a","b"]
then db runs on a for 5 s
when a client sets data_nodes of db to ["b"]
then db runs on b within 5 s
then the directory /d on server has the serial 3

# The same for a service that stays.
when a client sets data_nodes of db to ["a","b"]
when the record of db says without_quorum stay
then the waiver of db is InEffect within 5 s
when a client sets data_nodes of db to ["a"]
then db runs on a within 5 s

# If the only current copy is lost, the service waits for it.
when the record of db says without_quorum failover
then the waiver of db is None within 5 s
when host b is cut off
when 40 s pass
when a client sets data_nodes of db to ["b"]
then db says its data is on b within 5 s
then db runs nowhere for 20 s
when host b is back
then db runs on b within 15 s

# A host with a current replica is removed, and another one joins under its name. Its directory has
# what a package has left there, and a replica needs no stamp.
given host a
given host b
given host c
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
when a client sets data_nodes of db to ["a","b"]
when host b is removed from the cluster
then host b has no record within 60 s
when the directory /d on b is filled
when host b joins again
when 5 s pass
when host a is cut off
then db says its data is on a, which within 60 s
then db runs nowhere for 30 s

# An acceptance is not for the next host with that name either.
when host c is cut off
when a client sets data_accepted of db to c
when host c is removed from the cluster
then host c has no record within 60 s
when host c is back
when host c joins again
then db runs nowhere for 30 s

# The replication can record the new host.
when a client sets data_nodes of db to ["b"]
then db runs on b within 5 s

# A service of a removed member keeps the node from a new member of that name. The report of the new
# host counts for the first starts of other services all the same.
given host a
given host b
given host c
given db runs on a
when the directory /old on a is filled
given old runs on a data {"path":"/old"}
when an operator stops old
then old is Stopped within 3 s
when the maintenance of a begins
then the waiver of db is InEffect within 2 s
when host a is cut off
when host a is removed from the cluster
when host a boots
when host a is back
when host a joins again
then db says blixard node confirm-off a within 60 s

# The new host has no files.
when the directory /one on b is filled
given one is to run data {"path":"/one"}
then one runs on b within 3 s

# It has one of two copies, so the operator must choose.
when the directory /two on a is filled
when the directory /two on b is filled
given two is to run data {"path":"/two"}
then two says /two has files without a stamp on a, b; within 3 s
when a client sets data_accepted of two to b
then two runs on b within 3 s

# It cannot tell what it has.
when the storage of a is hung
given hidden is to run data {"path":"/hidden"}
then hidden says a cannot look into /hidden within 35 s
when a client sets data_accepted of hidden to c
then hidden runs on c within 3 s
when the storage of a is sound

# A node that an operator has named passes to the new host, but data of the removed one does not.
given named is to run prefer a data {"path":"/named"}
then named says has joined, and waits for its node; it starts by itself when a is ready within 3 s
when an operator starts old
then old says its data is on a, which a new member has replaced; when that member is Active, choose within 3 s

# It counts although the removed host ran no units.
when the node record of a says drivers_only true
when the directory /both on a is filled
when the directory /both on b is filled
given both is to run data {"path":"/both"}
then both says /both has files without a stamp on a, b; within 3 s

# It has the only copy, so the start must wait for its node.
when the directory /only on a is filled
given only is to run data {"path":"/only"}
then only says waits for a, which has the files in /only, until nothing can run on the former host within 15 s
then only runs nowhere for 30 s
then the node record of a has "gone":true
when a client sets waiver of db to HostOff
then only runs on a within 10 s
then named runs on a within 5 s
then old says --current NODE within 5 s

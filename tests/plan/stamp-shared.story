# Shared data: each host checks that it reaches the directory as the last owner left it.
given the setting health.failed_after is 10s
given host a
given db is defined data {"path":"/s","shared":true}
when an operator starts db
then db says /s on a does not exist within 3 s
when the directory /s on server is filled
then db runs on a within 3 s
given host b
given host c

# The target of a migration refuses before the source stops.
when the storage of b is unmounted
when an operator migrates db to b
then the migration of db failed: is not mounted within 3 s
when the storage of b is sound
when the directory /s on server gets a copy as /s on b
when 2 s pass
when an operator migrates db to b
then the migration of db failed: is a copy within 3 s
then the directory /s on server has 2 writes

# A failover passes over the host that refuses.
when the storage of c is unmounted
when host a is cut off
then db runs nowhere within 15 s
then db runs nowhere for 60 s
then db has failed 0 times
when the storage of c is sound
then db runs on c within 12 s
then the directory /s on server has 3 writes
then the directory /s on b has 2 writes

# A host that shuts down hands it over.
when host a is back
when 15 s pass
when host c shuts down
then db runs on a within 5 s
when an operator migrates db to b
then the migration of db failed: is an old copy within 3 s

# A target whose check is slow gets as much time as a start.
when host c boots
when 15 s pass
when the storage of c is hung
when an operator migrates db to c
then db runs on a for 8 s
when the storage of c is sound
then db runs on c within 5 s

# While the service runs, its directory is swapped for a copy that lacks a write. The copy has the
# current stamp. It is neither sent, nor does the service start on it.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
when the directory /d on a gets a copy as /old on a
when the directory /d on a is filled
when an operator migrates db with its data to b
then the directory /d on b is partial within 2 s
when the directory /d on a gets a snapshot as /true on a
when the directory /old on a gets a snapshot as /d on a
then the migration of db failed: only a copy within 20 s
then the directory /d on b is partial
then db runs nowhere for 30 s
when the directory /true on a gets a snapshot as /d on a
then db runs on a within 60 s
then db is Running within 2 s

# After the move of a stopped service, the target has not stamped its directory yet.
when an operator stops db
then db is Stopped within 2 s
when an operator migrates db with its data to b
then the migration of db succeeded within 15 s
when the directory /d on b gets a snapshot as /true on b
when the directory /true on b gets a copy as /d on b
when an operator migrates db with its data to a
then the migration of db failed: only a copy within 15 s
when an operator starts db
then db runs nowhere for 30 s
when the directory /true on b gets a snapshot as /d on b
then db runs on b within 60 s

# The target of a migration is drained. The data stays where it is, and nothing starts there.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s

# While the service runs, it is not disturbed.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when an operator drains b
then the migration of db failed: a drain has begun on b within 1 s
then db runs on a for 5 s
then the node record of b has "drain_result":"Done"

# During the last pass, it returns.
when an operator undrains b
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when an operator drains b
then the directory /d on b is partial for 10 s
then db runs on a
then the directory /d on a is current
then the node record of b has "drain_result":"Done"

# A copy is outdated in the middle of a migration.
given host a
given host b
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
when the directory /d on a gets a copy as /d on b

# That of the target, while the source stops: the service returns.
when a client sets data_nodes of db to ["a","b"]
when an operator migrates db to b
then the migration is Stopping within 3 s
when a client sets data_nodes of db to ["a"]
then the migration of db failed: was outdated meanwhile within 5 s
then db runs on a within 3 s

# That of the source, after the target has got the service: it does not return.
when a client sets data_nodes of db to ["a","b"]
given db does not start on b
when an operator migrates db to b
then the migration is Starting within 3 s
when a client sets data_nodes of db to ["b"]
then db runs nowhere for 15 s
when db is repaired on b
then db runs on b within 70 s

# The same for a colocation.
when a client sets colocation of db to shop
given web runs on b colocation "shop"
when a client sets data_nodes of db to ["a","b"]
when an operator migrates db to a
then the migration is Stopping within 3 s
when a client sets data_nodes of db to ["b"]
then the migration of db failed: was outdated meanwhile within 10 s
then db runs on b within 3 s
then web runs on b within 3 s

when a client sets data_nodes of db to ["a","b"]
given db does not start on a
when an operator migrates db to a
then the migration is Starting within 3 s
when a client sets data_nodes of db to ["a"]
then db runs nowhere for 15 s
when db is repaired on a
then db runs on a within 70 s
then web runs on a within 3 s

# A copy that could lose data is refused before the service stops.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
when the directory /d on b is filled
when an operator migrates db with its data to b
then the migration of db failed: it has other files within 2 s
when an operator replaces the data of db on b
then db runs on b within 12 s
then the directory /d on b has 3 writes
then db is Running within 2 s

# The source's directory is checked as before a start.
when the directory /d on b gets a snapshot as /good on b
when the directory /d on a gets a snapshot as /d on b
when an operator migrates db with its data to a
then the migration of db failed: the copy that a move of the data left within 2 s
when the directory /good on b gets a snapshot as /d on b

# An operator accepts the old copy. The other one may have more writes, and is kept.
when an operator stops db
then db is Stopped within 2 s
when a client sets data_accepted of db to a
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
when an operator migrates db with its data to b
then the migration of db failed: it has other files within 2 s
then the directory /d on b has 3 writes

# A colocation moves with data only while it is stopped.
given web is defined data {"path":"/w"} colocation shop prefer a
when the directory /w on a is filled
when an operator starts web
then web is Running within 3 s
when an operator migrates web with its data to b
then the migration of web failed: is in a colocation within 2 s
when an operator stops web
then web is Stopped within 2 s
when an operator migrates web with its data to b
then the migration of web succeeded within 12 s
when an operator starts web
then web runs on b within 3 s

# Without the record, a first start prefers no empty directory to a copy that a move has flagged.
when the directory /w on a gets a snapshot as /x on a
given new is defined data {"path":"/x"}
when an operator starts new
then new says has a copy from a move within 5 s
then new runs nowhere for 10 s

# Nobody is told to delete files on a host that the service may not run on.
when the directory /p on a is filled
given pinned runs on a data {"path":"/p"} constraints [{"kind":"node","values":["a"]}]
then pinned is Running within 3 s
when the directory /p on b is filled
when an operator migrates pinned with its data to b
then the migration of pinned failed: not among the allowed nodes within 2 s

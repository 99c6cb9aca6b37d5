# A host loses its lease at each step of a copy.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s

# While the service runs: the target, and then the source.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when host b is cut off
when 70 s pass
then db runs on a within 1 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: lost within 2 s
when host b is back
then db runs on a for 15 s
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when host a is cut off
then db runs nowhere within 20 s
then db runs nowhere for 50 s
then the migration of db failed: the source is lost within 2 s
when host a is back
then db runs on a within 20 s
then db is Running within 5 s
then the directory /d on a is current
when 10 s pass

# During the last pass: the target, and then the source.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when host b is cut off
when 70 s pass
then db runs on a within 1 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: lost within 2 s
when host b is back
then db runs on a for 15 s
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when host a is cut off
then db runs nowhere within 20 s
then db runs nowhere for 50 s
then the migration of db failed: the source is lost within 2 s
when host a is back
then db runs on a within 20 s
then db is Running within 5 s
then the directory /d on a is current
when 10 s pass

# When the source is flagged: the target, and then the source.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when host b is cut off
when 70 s pass
then db runs on a within 1 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: lost within 2 s
when host b is back
then db runs on a for 15 s
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when host a is cut off
then db runs nowhere within 20 s
then db runs nowhere for 50 s
then the migration of db failed: the source is lost within 2 s
when host a is back
then db runs on a within 20 s
then db is Running within 5 s
then the directory /d on a is current
when 10 s pass

# When both are flagged: the target, and then the source.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when host b is cut off
when 70 s pass
then db runs on a within 1 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: lost within 2 s
when host b is back
then db runs on a for 15 s
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when host a is cut off
then db runs nowhere within 20 s
then db runs nowhere for 50 s
then the migration of db failed: the source is lost within 2 s
when host a is back
then db runs on a within 20 s
then db is Running within 5 s
then the directory /d on a is current
when 10 s pass

# Before the target has stamped its copy: the target, and then the source.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when host b is cut off
when 70 s pass
then db runs on a within 1 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: lost within 2 s
when the storage of b is sound
when host b is back
then db runs on a for 15 s
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when host a is cut off
when the storage of b is sound
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when host a is back
then db runs on b for 15 s
then the directory /d on a is sent

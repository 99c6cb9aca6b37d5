# An abort at each step of a copy leaves the service on the source.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s

# Before the hosts have answered.
when an operator migrates db with its data to b
when an operator aborts the migration
then the migration of db failed: aborted within 2 s
then the directory /d on b is unstamped for 5 s

# While the service runs.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when an operator aborts the migration
when 1 s pass
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: aborted within 2 s
then the directory /d on b is partial for 6 s

# During the last pass.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when an operator aborts the migration
when 1 s pass
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: aborted within 2 s
then the directory /d on b is partial for 6 s

# When the source is flagged.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when an operator aborts the migration
when 1 s pass
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: aborted within 2 s
then the directory /d on b is partial for 6 s

# When both are flagged.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when an operator aborts the migration
when 1 s pass
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: aborted within 2 s
then the directory /d on b is sent for 6 s

# Before the target has stamped its copy.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when an operator aborts the migration
when 1 s pass
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: aborted within 2 s
when the storage of b is sound
then the directory /d on b is sent for 6 s

# So does a stop. The flagged directory passes at the next start.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when an operator stops db
then db is Stopped within 3 s
when an operator starts db
then db runs on a within 3 s
then db is Running within 5 s
then the directory /d on a is current

# Each of these starts has found the writes of the one before.
when an operator migrates db with its data to b
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
then the directory /d on b has 8 writes

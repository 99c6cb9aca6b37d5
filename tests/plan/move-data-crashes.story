# A member crashes at each step of a copy, and its helper ends with it.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s

# While the service runs: the source, the leader, and the target.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when the member of a restarts
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when another member leads
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when the member of b restarts
when 1 s pass
then db runs on a within 15 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: could not be copied within 5 s

# During the last pass: the source, the leader, and the target.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when the member of a restarts
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when another member leads
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
when 1 s pass
when the member of b restarts
when 1 s pass
then db runs on a within 15 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: could not be copied within 5 s

# When the source is flagged: the source, the leader, and the target.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when the member of a restarts
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when another member leads
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on a is sent within 5 s
when the member of b restarts
when 1 s pass
then db runs on a within 15 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: could not be copied within 5 s

# When both are flagged: the source, the leader, and the target.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the member of a restarts
then db runs on a within 15 s
then db is Running within 5 s
then the directory /d on a is current
then the migration of db failed: connection was lost within 2 s
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when another member leads
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the member of b restarts
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass

# Before the target has stamped its copy: the source, the leader, and the target.
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when the member of a restarts
when the storage of b is sound
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when another member leads
when the storage of b is sound
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass
when an operator migrates db with its data to b
then the migration is Stopping within 4 s
then the directory /d on b is sent within 6 s
when the storage of b is hung
then the migration is Starting within 3 s
when the member of b restarts
when the storage of b is sound
then db runs on b within 15 s
then db is Running within 2 s
then the migration of db succeeded within 2 s
when an operator migrates db with its data to a
then db runs on a within 12 s
then db is Running within 2 s
when 1 s pass

# The service crashes while it is copied.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when 1 s pass
when db crashes
then the migration of db failed: no longer runs within 3 s
then db runs on a within 5 s
then db is Running within 5 s
then the directory /d on a is current

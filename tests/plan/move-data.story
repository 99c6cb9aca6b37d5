# A migration takes local data along: most while the service runs, the rest after its stop.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
when an operator migrates db with its data to b
then the directory /d on b is partial within 2 s
then db is ready for 1 s
then the migration is Stopping within 2 s
when the directory /d on a is filled
then db runs nowhere within 1 s
then db runs nowhere for 4 s
then db runs on b within 3 s
then the migration of db succeeded within 2 s
then the directory /d on b has 4 writes
then the directory /d on b is current
then the directory /d on a is sent
then db has no reservation
then nothing is written for 20 s

# The copy that stays behind never starts, even if the current one is lost.
when host b is cut off
then db runs nowhere within 40 s
then db runs nowhere for 60 s
when host b is back
then db runs on b within 20 s
then db is Running within 5 s

# The way back needs no --replace.
when an operator migrates db with its data to a
then db runs on a within 12 s
then the migration of db succeeded within 2 s
then the directory /d on a has 6 writes

# The data of a stopped service moves, also twice, and the service stays stopped.
when an operator stops db
then db is Stopped within 2 s
when an operator migrates db with its data to b
then the directory /d on b is partial within 2 s
then db is Stopped for 10 s
then the migration of db succeeded
when an operator migrates db with its data to a
then the directory /d on a is partial within 2 s
then db runs nowhere for 10 s
then the migration of db succeeded

# A start during such a move waits for its end.
when an operator migrates db with its data to b
then the migration is Copying within 2 s
when an operator starts db
then db runs nowhere for 5 s
then db runs on b within 5 s
then the directory /d on b has 7 writes
then db is Running within 2 s

# A target that cannot stamp has never run the service, so the source gets it back.
when an operator migrates db with its data to a
then the migration is Stopping within 4 s
then the directory /d on a is sent within 6 s
when the storage of a is read-only
then db runs on b within 10 s
then the migration of db failed: Read-only within 2 s
then the directory /d on b has 8 writes
when the storage of a is sound
when 40 s pass

# After its stamp it may have written, so the service stays there.
given db does not start on a
when an operator migrates db with its data to a
then the migration is Starting within 12 s
then the migration of db failed: it stays on the target within 5 s
then db runs nowhere for 60 s
then the directory /d on b is sent
when db is repaired on a
then db runs on a within 130 s

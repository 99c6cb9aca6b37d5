# Faults between the steps of a start and of a stop.
given host a
when the directory /d on a is filled
given db is defined data {"path":"/d"} prefer a
when an operator starts db
then db runs on a within 3 s
then the directory /d on a has the serial 1

# A stop does not wait long for storage that hangs. A start says what it waits for.
when the storage of a is hung
when an operator stops db
then db runs nowhere within 1 s
then db is Stopped within 7 s
when an operator starts db
then db says waits for the check of /d on a within 5 s
when an operator stops db
then db is Stopped within 2 s
when an operator starts db
then db says cannot check the data on a within 35 s
when the storage of a is sound
then db runs on a within 15 s

# Without a stamp there is no start, and a restart leaves the running process alone.
when the storage of a is read-only
when the record of db says restart 1
then db says Read-only file system within 1 s
then db runs on a within 1 s
then db runs on a for 20 s
then the directory /d on a has 3 writes
when db crashes
then db says Read-only file system within 10 s
then db runs nowhere for 60 s
when the storage of a is sound
then db runs on a within 31 s

# Without a quorum the stamp stays ahead of the record, and the unit waits.
when an operator stops db
then db is Stopped within 2 s
then the directory /d on a has the serial 4
when the storage of a is hung
when an operator starts db
when 1 s pass
when host a is cut off
when the storage of a is sound
then the directory /d on a has the serial 5 within 1 s
then db runs nowhere for 5 s

# That is the trace of a crash, and passes.
when host a boots
when host a is back
then db runs on a within 15 s
then the directory /d on a has the serial 6

# The lease ends while the stamp waits for its commit.
when an operator stops db
then db is Stopped within 2 s
when the storage of a is hung
when an operator starts db
when 1 s pass
when host a is cut off
when the storage of a is sound
then db runs nowhere for 15 s
when host a is back
then db runs on a within 15 s

# The member ends in the middle of a stop, and of a start.
when the storage of a is hung
when an operator stops db
when 1 s pass
when the member of a restarts
when the storage of a is sound
then db is Stopped within 5 s
when the storage of a is hung
when an operator starts db
when 1 s pass
when the member of a restarts
when the storage of a is sound
then db runs on a within 5 s

# The record no longer blames the storage while the unit itself takes long to start.
when an operator stops db
then db is Stopped within 2 s
when the storage of a is hung
when an operator starts db
then db says waits for the check of /d on a within 5 s
given the calls for db wait on a
when the storage of a is sound
then db has no explanation within 2 s
then db runs nowhere for 2 s
when db is repaired on a
then db runs on a within 5 s

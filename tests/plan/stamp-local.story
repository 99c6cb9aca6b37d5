# Local data: the host stamps its directory, and refuses any other.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when an operator starts db
then db runs on a within 3 s

# A missing directory gets its stamp only after the program has filled it.
then the directory /d on a has the serial 2 within 3 s
then nothing is written for 30 s
when the directory /d on a gets a snapshot as /old on a

# A stop and a start each leave a greater serial.
when an operator stops db
then db is Stopped within 2 s
then the directory /d on a has the serial 3
when the directory /d on a gets a snapshot as /new on a
when the directory /old on a gets a snapshot as /d on a
when an operator starts db
then db says is an old copy (serial 2, not 3) within 3 s
when 2 s pass
then nothing is written for 60 s
then db runs nowhere
then db has failed 0 times

# It starts by itself when the data is back.
when the directory /new on a gets a snapshot as /d on a
then db runs on a within 12 s
then host a reports no unit within 1 s
then the directory /d on a has 2 writes

# The retry after a crash has a check of its own.
when the directory /d on a gets a copy as /d on a
when db crashes
then db says is a copy, not the directory that was stamped within 5 s
when the directory /d on a is wiped
then db says is empty within 15 s
when the directory /d on a is removed
then db says does not exist within 15 s
then db runs nowhere for 10 s

# An operator takes it as it is. The former data then counts as other data.
when a client sets data_accepted of db to a
then db runs on a within 3 s
when 3 s pass
when the directory /new on a gets a snapshot as /d on a
when the record of db says restart 1
then db says has other data within 3 s
then db runs nowhere for 10 s

# A host answers a restart of a unit that it may not start, or the service would read "restarting".
given host a
given db runs on a
given db is forbidden on a
when the member of a restarts
when 3 s pass
when db crashes
then db has failed 1 times within 5 s
when a client sets restart of db to 1
then db has failed 2 times within 5 s
then db has failed 2 times for 10 s

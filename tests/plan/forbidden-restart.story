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

# The old process outlives a refused restart. That is no reason to report Running at once.
given web runs on a
when a start of web is forbidden on a
when a client sets restart of web to 1
then web has failed 1 times within 1 s
then web is Running within 2 s
when a client sets restart of web to 2
then web has failed 2 times within 2 s
then web is Failed for 1 s
then web is Running within 2 s
then web was started 1 times

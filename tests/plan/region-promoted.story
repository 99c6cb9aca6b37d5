# After a switchover, services wait for the old primary's report. A node of the same name is
# another node, and migrations end.
given host a
given host b
given db runs on a
given web runs on b shared true
given db does not stop on a
when an operator migrates db to b
then the migration is Stopping within 3 s
when cluster west takes over
given host a
then the migration of db failed: state within 3 s
then web runs on a within 3 s
then db runs nowhere for 10 s
when the old primary reports that it is halted
then db runs on a within 2 s
then db has a token above 8589934592

# A forced promotion waits for the longest lease, whatever the old primary says:
# (60 s + 2 x 5 s to stop) x 5/4 + 1 s = 88.5 s.
when cluster feed takes over by force
given host c
when the old primary reports that it is halted
then db runs nowhere for 87 s
then db runs on c within 4 s
then db has a token above 17179869184

# A cluster that still waits for its predecessor cannot vouch for that one's hosts.
when cluster west takes over
given host a
when 2 s pass
when the cluster is demoted
then the cluster is not halted for 30 s

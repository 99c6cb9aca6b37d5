# A demoted cluster stops a service that stays. No time vouches for a host that is cut off.
given host a
given host b
given db runs on a without_quorum stay
then the waiver of db is InEffect within 2 s
when host a is cut off
when the cluster is demoted
then the cluster is not halted for 100 s
then db runs on a
when host a is back
then db runs nowhere within 2 s
then the cluster is halted within 2 s
when the cluster is promoted
then db is Running within 5 s

# After a switchover, the old primary's report frees the service.
when cluster west takes over
given host a
then db runs nowhere for 10 s
when the old primary reports that it is halted
then db runs on a within 2 s
then the waiver of db is InEffect within 2 s

# After a forced promotion, only an operator does.
when cluster feed takes over by force
given host c
then db runs nowhere for 200 s
then db says a host of the former cluster may still run it
when the cluster is demoted
then the cluster is not halted for 30 s
when the cluster is promoted
when a client sets waiver of db to HostOff
then db runs on c within 3 s

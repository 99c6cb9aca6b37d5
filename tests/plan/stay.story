# A service that stays outlasts the lease of its host, while the one beside it fails over.
given the setting health.failed_after is 10s
given host a
given db runs on a without_quorum stay
given web runs on a
given host b
then the waiver of db is InEffect within 2 s
then nothing is written for 10 s
when host a is cut off
then web runs on b within 25 s
then db runs on a for 100 s
then db says its silent host may still run it

# Its host starts it again after a crash, and leaves it alone after a restart of the member.
when db crashes
then db runs on a within 2 s
when the member of a restarts
then db runs on a for 30 s
when host a is back
then db has no explanation within 5 s
then db runs on a for 10 s

# Neither an eviction nor a removal says that the host is off.
when host a is cut off
when an operator gives a up
then db runs on a for 60 s
when host a is removed from the cluster
then db runs on a for 100 s
when host a boots
then db runs nowhere for 30 s
when a client sets waiver of db to HostOff
then db runs on b within 3 s
then the waiver of db is InEffect within 2 s
then host a has no record within 3 s

# The maintenance of a removed member holds only what its host may run without a lease.
given host a
given web runs on a shared true
given db runs on a
given host b
when an operator deploys app with copies 2 program /v1
then the copies of app are a:/v1 b:/v1 within 5 s
when the maintenance of a begins
then the waiver of db is InEffect within 2 s
when db crashes
then db is Failed within 2 s
when host a is cut off
when host a is removed from the cluster
when host a boots
when host a is back
when host a joins again
then web runs on b within 5 s

# The removed host may run an exclusive service until an operator confirms that it is off.
then db runs nowhere for 60 s
then db says blixard node confirm-off a
then host a is Failed
when a client sets waiver of db to HostOff
then db runs on b within 3 s
then the waiver of db is None

# No copy keeps the node from its new member.
then the node record of a has "member":9 within 5 s
then the node record of a has "status":"Active" within 5 s

# The maintenance of a node does not outlast a restore. Its copy is replaced although its host never
# joins.
given host a
given web runs on a shared true
given db runs on a
when an operator deploys app with copies 1 program /v1
then the copies of app are a:/v1 within 5 s
given host b
when the maintenance of a begins
then the waiver of db is InEffect within 2 s
then the record of app.1 has "node_maintenance":true
when host a is cut off
when the cluster is restored
when host a boots
when host b joins again
then the copies of app are b:/v1 within 5 s

# The former host may run an exclusive service until an operator confirms its stop.
when the node record of a says former_units_off true
then web runs on b within 3 s
then db runs nowhere for 100 s
then db says a host of the former cluster may still run it

# A service that then finds no place is not in maintenance either.
when an operator drains b
when a client sets waiver of db to HostOff
then the record of db lacks "node_maintenance" within 2 s
then db runs nowhere

# After the backup, a service is set to stay. Its host joins with a member that has only drivers, and
# so cannot see the unit. Only an operator ends the wait for that host.
given host a
given host b
given db runs on b stop_timeout 4000
when a backup is saved
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
when host b is cut off
when the cluster is restored
when host a joins again
given db does not stop on b
when host b is back
when host b joins again
then the node record of b has "lease" within 5 s
when host b is cut off
when the node record of b says drivers_only true
then db runs nowhere but on b for 120 s
then the fence has the word longer
when a client may not delete /:nodes/b

when host b boots
when the node record of b says former_units_off true
then db runs on a within 30 s

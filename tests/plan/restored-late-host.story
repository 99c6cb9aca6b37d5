# After the backup, a service is set to stay. No time ends its unit, so the restored cluster waits
# for its host, and then until that host has stopped the unit.
given host a
given host b
given db runs on a stop_timeout 4000
when a backup is saved
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
when host a is cut off
when the cluster is restored
when host b joins again
then db runs nowhere but on a for 120 s
given db does not stop on a
when host a is back
when host a joins again
then the record of db lacks "owner" for 20 s
when db is repaired on a
then db is Running within 60 s
then the recovery is over within 2 s

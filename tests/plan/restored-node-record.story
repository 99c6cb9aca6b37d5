# A unit stays since a time after the backup. No client ends the wait for its host by removing or
# overwriting the node's record.
given host a
given host b
given host c
given db runs on a stop_timeout 4000
when a backup is saved
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
when host a is cut off
when the cluster is restored
when host b joins again
when a client may not delete /:nodes/a
when a client may not put {"status":"Active"} at /:nodes/a

# A host that is confirmed to be off needs no record.
when the node record of c says former_units_off true
when a client deletes /:nodes/c
then db runs nowhere but on a for 100 s

# The record passes to the new member, which has yet to claim it, and then to stop the unit.
given db does not stop on a
when host a is back
when host a joins again
then the node record of a lacks "member" within 3 s
when a client may not delete /:nodes/a
then the node record of a has "lease" within 3 s
when a client may not delete /:nodes/a
then the record of db lacks "owner" for 20 s
when db is repaired on a
then db is Running within 60 s
then the recovery is over within 2 s

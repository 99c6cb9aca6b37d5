# After a restore, a host may get the id that its name had before. It is a new host all the same.
given host a
given host b zone "east"
given host c
given db runs on a
given log is to run prefer b
then log runs on b within 3 s
when the node record of a says draining true
when a client puts {"node":"b","cpu":100,"state":"Bound"} at /:reservations/kept
when a client puts {"node":"c","cpu":100,"state":"Bound"} at /:reservations/lost
when the cluster is restored
when host a boots
when host b boots
when host a joins again with its old id

# It has its node at once, without the drain. Services wait for the old cluster.
given web is to run shared true prefer a
then host a has the status Active within 3 s
then the record of db has "seen_node":"a@former"
then db runs nowhere for 60 s
then web runs nowhere

# A host that joins during this time finds its node's settings.
when host b joins again
then the node record of b has "member":9 within 3 s
then the node record of b has "zone":"east"
then kept has a reservation

# Once no host is missing, only exclusive services wait for the old leases.
when the node record of c says former_units_off true
then web runs on a within 3 s
then log runs nowhere for 12 s
then db is Running within 20 s
then log is Running within 2 s
then host c has no record within 3 s
then lost has no reservation

# A unit has stayed since a time after the backup. Its host stops it before the wait ends.
when a client sets without_quorum of log to stay
then the waiver of log is InEffect within 3 s
when host a is cut off
when host b is cut off
when the record of log says without_quorum "failover" waiver "None"
when the cluster is restored
then log is Unknown
when 10 s pass
when host a is back
when host b is back
when host a joins again
when host b joins again
then log runs nowhere within 5 s
then log is Running within 90 s

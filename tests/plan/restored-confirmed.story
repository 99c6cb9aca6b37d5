# An operator who confirms that the former hosts are off does not wait for their leases.
given host a
given host b
given db runs on a
when the cluster is restored
when host a boots
when host a joins again
when the node record of b says former_units_off true
then db runs nowhere for 5 s
when an operator confirms that the former hosts are off
then db runs on a within 2 s
then the recovery is over within 2 s

# A host that answers, and still has a unit of the old cluster, outweighs any confirmation.
when a backup is saved
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
given db does not stop on a
when the cluster is restored
when host a joins again
then the node record of a has "lease" within 3 s
when the node record of a says former_units_off true
when an operator confirms that the former hosts are off
then the record of db lacks "owner" for 20 s
when db is repaired on a
then the recovery is over within 15 s
then db is Running within 5 s

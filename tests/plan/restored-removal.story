# After the backup, a service is set to stay. The removal of its host's new member proves no stop,
# whether that member has claimed its node or not.
given host a
given host b
given db runs on b stop_timeout 4000
when a backup is saved
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
when host b is cut off
when the cluster is restored
when host a joins again
when host b joins again
then the node record of b lacks "member" within 3 s
when host b is removed from the cluster
then db runs nowhere but on b for 120 s
then the fence has the word confirm-off

given db does not stop on b
when host b is back
when host b joins again
then the node record of b has "lease" within 5 s
when host b is cut off
when host b is removed from the cluster
then the node record of b has "gone" within 3 s
then db runs nowhere but on b for 120 s

when host b boots
when the node record of b says former_units_off true
then db runs on a within 30 s
then host b has no record within 3 s

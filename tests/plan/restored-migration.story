# The backup has a migration that is far from its timeout. It must not keep the nodes from their new
# members, for which the services wait.
given host a
given host b
given db runs on a stop_timeout 4000
given db does not stop on a
when an operator migrates db to b
then the migration is Stopping within 2 s
when the cluster is restored
when db is repaired on a
when host a boots
when host b boots
when host a joins again
when host b joins again
then the node record of a has "lease" within 3 s
then the node record of b has "lease"
then db is Running within 90 s

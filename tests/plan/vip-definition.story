# The address of a deployment comes, changes and goes without a restart of any copy.
given host a
given host b
when an operator deploys app with copies 2 program /v1
then version 1 of app is Complete within 5 s
when an operator deploys app with address "10.0.0.50/24"
then app.address runs on a within 2 s
when an operator deploys app with address "10.0.0.51/24"
then app.address was started 2 times within 3 s
then version 3 of app is Complete within 3 s
then app.1 was started 1 times
then app.2 was started 1 times

# Nothing else may have it, and no client may change its service. The former address is free.
when a client may not put {"state":"Stopped","address":"10.0.0.51/16"} at /:services/db
when a client may not put {"copies":1,"wanted":"Stopped","versions":[{"version":1,"template":{"address":"10.0.0.51"}}]} at /:deployments/web
when a client puts {"state":"Stopped","address":"10.0.0.50"} at /:services/db
when a client may not put {"copies":1,"wanted":"Stopped","versions":[{"version":1,"template":{"address":"10.0.0.50"}}]} at /:deployments/web
when a client is refused {"copies":1,"wanted":"Stopped","versions":[{"version":1,"template":{"address":"127.0.0.2"}}]} at /:deployments/web

# A stop by hand is undone.
when an operator stops app.address
then app.address was started 3 times within 3 s

# It can stay without a quorum.
when an operator deploys app with without_quorum stay
then the waiver of app.address is InEffect within 15 s
when an operator deploys app with without_quorum failover
then the waiver of app.address is None within 15 s
then version 5 of app is Complete within 15 s

# A stopped deployment keeps its claim, and no record.
when an operator deploys app with wanted Stopped
then app.address runs nowhere within 1 s
when 3 s pass
when a client puts {"state":"Stopped"} at /:services/app.address
when a client deletes /:services/app.address
when a client may not put {"state":"Stopped","address":"10.0.0.51"} at /:services/db2
when an operator deploys app with wanted Running
when 1 s pass
then app.address is ready within 2 s

when a client deletes /:deployments/app
then app.address runs nowhere within 1 s
when 3 s pass
when a client puts {"state":"Stopped","address":"10.0.0.51"} at /:services/app.address

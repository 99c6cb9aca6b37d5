# A copy outlives the member of its host, and the cluster goes on to another version.
given the setting health.failed_after is 10s
given host a
given host b
when an operator deploys app with copies each-node program /v1
then version 1 of app is Complete within 10 s
when host b is cut off
when host b is removed from the cluster
then host b has no record within 30 s
when an operator deploys app with program /v2
then version 2 of app is Complete within 10 s

# A new copy has the unit of the old one, and is there before the host has looked for leftovers.
when the replicas on b lag
when host b joins again
when 3 s pass
when the member of b restarts
when the replicas on b catch up
then app.2 runs on b as /v2 5000 within 3 s
then the guest of app.2 has booted 2 times
then app.2 has failed 0 times

# The same after a restart of the member, which continues the copy, and with a stop that fails.
when the member of b restarts
when 2 s pass
when host b is cut off
when host b is removed from the cluster
then host b has no record within 30 s
when an operator deploys app with program /v3
then version 3 of app is Complete within 10 s
given app.2 does not stop on b
when the replicas on b lag
when host b joins again
when 3 s pass
when the member of b restarts
when the replicas on b catch up
then app.2 is not ready for 5 s
when app.2 is repaired on b
then app.2 runs on b as /v3 5000 within 3 s
then app.2 is ready within 3 s

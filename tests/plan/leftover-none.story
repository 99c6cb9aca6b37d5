# Copies that serve are not taken for leftovers.
given the setting health.failed_after is 10s
given host a
given host b

# The member restarts between a start and its report.
given the calls for app.2 wait on b
when an operator deploys app with copies each-node program /v1
when 2 s pass
when no status of app.2 arrives on b
then the guest of app.2 has booted 1 times within 3 s
then app.2 is not ready
when the member of b restarts
when app.2 is repaired on b
then version 1 of app is Complete within 10 s
then the guest of app.2 has booted 1 times

# A member restarts with an old replica, in which the copy of that name has an earlier version.
# The put gives the replica a new revision when it catches up.
when the records of this moment are kept
when an operator deploys app with program /v2
then version 2 of app is Complete within 20 s
when an operator deploys app with program /v3
then version 3 of app is Complete within 20 s
then app.2 runs on b as /v3 5000
then the guest of app.2 has booted 3 times
when the member of b restarts with the kept records
when host b is cut off
then app.2 runs on b as /v3 5000 for 1 s
when the replicas on b catch up
when a client puts 1 at /news
when host b is back
then app.2 runs on b as /v3 5000 for 5 s
then the guest of app.2 has booted 3 times

# The same for a copy whose note has no digest, as after an upgrade in place.
given an earlier release has started app.2 on b
when the member of b restarts with the kept records
when host b is cut off
then app.2 runs on b as /v3 5000 for 1 s
when the replicas on b catch up
when a client puts 1 at /news
when host b is back
then app.2 runs on b as /v3 5000 for 5 s
then the guest of app.2 has booted 3 times
then app.2 is ready

# An adopted unit continues.
given the unit of web was started by hand on a
given web is defined wanted Running state Unknown owner a node a seen_node a shared true command ["/v1"]
then web runs on a within 2 s
then the guest of web has booted 0 times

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

# An adopted unit is no leftover.
given the unit of web was started by hand on a
given web is defined wanted Running state Unknown owner a node a seen_node a shared true command ["/v1"]
then web runs on a within 2 s
then the guest of web has booted 0 times
then web needs no restart for 1 s
when a client sets command of web to ["/v2"]
then web needs a restart within 1 s

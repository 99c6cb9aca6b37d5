# No host says whether the unit of an adopted command runs, so its token may be a start. The former
# cluster may have defined that service after the backup, and may still run it.
given host a
given host b
given db runs on b
when host b is cut off
when the cluster is restored
when host a boots
when host a joins again
then host a has the status Active within 3 s
when 5 s pass

given web is defined wanted Running state Unknown owner a node a seen_node a command ["/v1"]
given cache is defined wanted Running state Unknown owner a node a seen_node a shared true command ["/v1"]
then web runs nowhere for 120 s
then cache runs nowhere
when host b boots
when the node record of b says former_units_off true
then cache runs on a within 3 s
then web runs on a within 90 s

# An adoption that comes before the new member has its node must not hold that member up for good.
given host a
given host b
given db runs on b
when host b is cut off
when the cluster is restored
when host a boots
when host a joins again
then host a has the status Active within 3 s
given cache is defined wanted Running state Unknown owner a node a seen_node a shared true command ["/v1"]
then cache runs nowhere for 120 s
when host b boots
when the node record of b says former_units_off true
then cache runs on a within 3 s

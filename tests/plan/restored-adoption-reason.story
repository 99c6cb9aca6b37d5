# An adoption that waits for the former cluster says so. Without a reason, its verdict would be
# that its host is starting it, for as long as the restore waits.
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
given cache is defined wanted Running state Starting owner a node a seen_node a shared true command ["/v1"]
then web says its adoption waits, because a host of the former cluster may still run it within 1 s
then cache says its adoption waits within 1 s
then the record of web has "reason":"GatePending"
then nothing is written for 10 s

when host b boots
when the node record of b says former_units_off true
then cache runs on a within 3 s
then cache has no explanation
then web runs on a within 90 s
then web has no explanation

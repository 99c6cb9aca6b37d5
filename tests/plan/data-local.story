# Local data ties a service to its host, whatever would move another service.
given host a
given host b
when the directory /d on a is filled
given db runs on a data {"path":"/d"} failures_max 1 colocation "shop"
given web runs on a colocation "shop"
then a failover of a would give db:nowhere web:nowhere

when db crashes
then db runs on a within 5 s
when a client sets constraints of db to [{"kind":"not-node","values":["a"]}]
then db runs on a for 10 s
when a client sets constraints of db to []
when an operator drains a
then db runs on a for 40 s
then web runs on a
when host a shuts down
when 10 s pass
when host a boots
then db says blixard node undrain a within 10 s
when an operator undrains a
then db runs on a within 10 s
then web runs on a within 3 s

# It starts again after a reboot.
when host a shuts down
then db says its data is on a, which is shutting down within 3 s
then db runs nowhere for 60 s
then db says has not booted since; it starts by itself when a is ready
then web runs nowhere
when host a boots
then db runs on a within 10 s
then web runs on a within 3 s

# It waits for a lost host, and says how to go on without it.
when host a is cut off
then db says its data is on a, which is Failed within 60 s
then db says Only if it is lost for good: blixard svc data db --accept NODE
when 10 s pass
then nothing is written for 30 s
then db runs nowhere
when a client sets data_accepted of db to b
then db runs on b within 3 s
then web runs on b within 3 s

# The copy on the old host does not count again.
when host a is back
when 10 s pass
then a restore of a would give db:skipped web:skipped
when host b is removed from the cluster
then db says its data is on b, which is no within 60 s
then db runs nowhere for 30 s

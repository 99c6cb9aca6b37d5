# A service from before version 4 fails over without any confirmation.
given the setting version is 3
given host a cpu 4000
given host b cpu 2000
given host c cpu 1000
given old runs on a
given db runs on b
then host a reports no unit
given the setting version is 4
when host a is cut off
then old runs on c within 40 s

# Another unit has no gates yet, so its start is a first one.
when an operator stops db
then db is Stopped within 2 s
when 2 s pass
when the record of db says unit other.service
when an operator starts db
then db says waits for a within 3 s

# The first unit may have been released meanwhile.
when an operator stops db
when 2 s pass
when the record of db says unit db.service
when an operator starts db
then db runs nowhere for 5 s
then db says waits for a

# A host that was removed from the cluster confirms nothing any more.
when host a is removed from the cluster
then db runs on b within 40 s

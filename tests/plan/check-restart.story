# A service that stays not ready is restarted, and moved after failures_max.
given host a
given host b
given web runs on a failures_max 3 check {"command":["/probe"],"every":1000,"fall":2,"grace":20000,"restart_after":5000}
then web is ready within 1 s
when web hangs on a
then web is not ready within 3 s
then web has failed 0 times for 4 s
then web is Failed within 2 s
then web says its check fails
then web is ready within 4 s
then web runs on a
then web has failed 1 times

# It recovers before restart_after.
when web fails its check on a
then web is not ready within 3 s
when web is repaired on a
then web is ready within 2 s
then web has failed 1 times for 20 s

# After a start it has its grace period instead.
when web fails its check on a
then web has failed 2 times within 9 s
then web has failed 2 times for 20 s
then web runs on b within 10 s
then web is ready within 2 s

# A host that cannot report leaves a shared service as it is.
given app runs on a shared true check {"command":["/probe"],"every":1000,"restart_after":1000}
then app is ready within 1 s
when host a is cut off
when app hangs on a
then app has a copy on a for 10 s
when host a is back
then app has failed 1 times within 5 s
then app is ready within 5 s

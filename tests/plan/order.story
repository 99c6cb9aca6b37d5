# A service starts when those of its "after" are ready, wherever they run.
given host a
given host b
given host c
given app is to run prefer b after ["db","cache"]
then app says waits for db, which does not exist within 3 s
given db is defined prefer a check {"command":["/probe"],"every":1000,"ready_only":true}
then app says waits for db, which is stopped within 1 s
when db fails its check on a
when an operator starts db
then db runs on a within 3 s
then app says waits for db, which is not ready within 1 s
then app runs nowhere for 30 s
given cache runs on c
when db is repaired on a
then app runs on b within 2 s
then app has no explanation
then app has failed 0 times

# What runs goes on, and may move. Its next start waits again.
when db fails its check on a
then db is not ready within 4 s
when the member of b restarts
then app runs on b for 5 s
when an operator migrates app to c
then the migration of app succeeded within 5 s
when app crashes
then app says waits for db, which is not ready within 3 s
then app runs nowhere for 10 s
when db is repaired on a
then app runs on c within 2 s

# The record of a lost host does not count.
given the setting health.failed_after is 20s
when host a is cut off
when 7 s pass
when app crashes
then app runs nowhere for 10 s
then db runs on b within 15 s
then app runs on c within 4 s

# A service that waits does not hold up a drain.
when host a is back
when 3 s pass
given late is to run prefer b after ["none"] constraints [{"kind":"not-node","values":["a"]}]
then late says waits for none within 3 s
when an operator drains b
when 5 s pass
when a client sets after of late to []
then late runs on c within 2 s

# One ready copy stands for its deployment.
given front is to run after ["pool"]
then front says waits for pool, which does not exist within 3 s
when an operator deploys pool with copies 1 program /v1
then front is ready within 4 s

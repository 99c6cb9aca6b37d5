# If the last service fails at the target, all return.
given the setting health.failed_after is 10s
given host a
given host b
given host c
given db runs on a colocation shop check {"command":["/probe"],"every":1000,"grace":5000}
given app runs on a colocation shop after ["db"]
given web runs on a colocation shop after ["app"]
given these are never apart: db app web
given web does not start on b
when an operator migrates db to b
then the migration of db failed: Failed to start on target: web: within 8 s
then the steps were -web@a -app@a -db@a +db@b +app@b -app@b -db@b +db@a +app@a +web@a
then web runs on a
then app runs on a
then db has no reservation
then app has no reservation

# So they do if the first one does not get ready.
given these are never apart: db app web
when db fails its check on b
when an operator migrates web to b
then the migration of web failed: Failed to start on target: db: within 20 s
then the steps were -web@a -app@a -db@a +db@b -db@b +db@a +app@a +web@a

# A service that does not stop keeps those before it running.
given these are never apart: db app web
given app does not stop on a
when an operator migrates db to c
then the migration of db failed: app: it did not stop in time within 30 s
when app is repaired on a
then web runs on a within 10 s
then app runs on a within 10 s
then db was started 5 times

# An abort, or the stop of one service, undoes the move for all.
when an operator migrates db to b
then db has a copy on b within 3 s
when an operator aborts the migration
then the migration of db failed: aborted within 5 s
then web runs on a
when an operator migrates app to b
then db has a copy on b within 3 s
when an operator stops web
then the migration of app failed: aborted within 5 s
then app runs on a
then web is Stopped within 2 s
when an operator starts web
then web runs on a within 2 s

# The target is lost. Nothing starts at the source before its fence.
when an operator migrates db to b
then db has a copy on b within 3 s
when host b is cut off
then app runs nowhere for 15 s
then web runs on a within 15 s
when host b is back
when 3 s pass

# The source is lost, and the target fails: all get a place on a third node.
when an operator migrates db to b
then db has a copy on b within 3 s
when a client sets constraints of web to [{"kind":"not-node","values":["b"]}]
when an operator gives a up
when an operator aborts the migration
then web runs on c within 10 s
then db runs on c

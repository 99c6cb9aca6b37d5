# The copies of a first version spread, whichever host has the program first.
given host a
given host b
given host c
when downloads of @1 on b stall
when an operator deploys app with copies 3 program @1 command ["./run"]
then the rollout of app says waits until b has fetched the program within 2 s
when downloads of @1 on b work
then version 1 of app is Complete within 6 s
then the copies of app are a:/1/run b:/1/run c:/1/run

# No copy stops before a host has the new program.
when downloads of @2 on all stall
when an operator deploys app with program @2
then the copies of app are a:/1/run b:/1/run c:/1/run for 10 s
then version 2 of app is Pending
when downloads of @2 on all work
then version 2 of app is Complete within 20 s
then the copies of app are a:/2/run b:/2/run c:/2/run

# A program that no host can get fails the version, and harms no copy.
when downloads of @3 on all fail
when an operator deploys app with program @3
then the copies of app are a:/2/run b:/2/run c:/2/run for 6 s
then version 3 of app is Failed
then version 4 of app is Complete
then the deployment app has cannot get the program: 404 Not Found

# A version keeps its program, so neither a revert nor a rollback needs a download.
when downloads of @1 on all fail
when downloads of @2 on all fail
when an operator deploys app with program @4 command ["/crash"]
then version 5 of app is Failed within 15 s
then version 6 of app is Complete within 5 s
then the copies of app are a:/2/run b:/2/run c:/2/run
when an operator rolls app back to 1
then the copies of app are a:/1/run b:/1/run c:/1/run within 20 s

# A new host fetches what a rollback could need, but no program that has failed.
when downloads of @1 on all work
when downloads of @2 on all work
given host d
then host d stores @1 @2 within 2 s

# With a copy on each node, a host that cannot get the program keeps its old copy.
when an operator deploys web with copies each-node program @5 command ["./run"]
then version 1 of web is Complete within 6 s
when downloads of @6 on d fail
when an operator deploys web with program @6
then version 2 of web is Failed within 30 s
then version 3 of web is Complete within 20 s
then the copies of web are a:/5/run b:/5/run c:/5/run d:/5/run

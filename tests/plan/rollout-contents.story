# A first version with a bad file has nothing to return to. A good file ends its failures.
given host a
given host b
when a client puts crash at /:files/conf
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Failed within 15 s
when a client puts one at /:files/conf
then version 2 of app is Complete within 20 s

# A definition and a file that change together are one version, and are reverted together.
when a client puts crash at /:files/conf
when an operator deploys app with program /v2
then version 3 of app is Failed within 15 s
then version 4 of app is Complete within 10 s
then the copies of app are a:/v1 b:/v1 for 10 s
then the last version of app is 4

# That definition again, with another file: the version does not get the file of version 3.
when a client puts two at /:files/conf
when an operator deploys app with program /v2
then version 5 of app is Complete within 20 s
then the copies of app are a:/v2 b:/v2
then app keeps crash crash one two

# A put does not interrupt a rollout that advances.
when a client puts three at /:files/conf
then the last version of app is 6 within 2 s
when 3 s pass
when a client puts four at /:files/conf
then version 6 of app is Complete within 20 s
then version 7 of app is Complete within 20 s

# A stopped deployment starts with the current file.
when an operator deploys app with wanted Stopped
then app has 0 records within 10 s
when a client puts five at /:files/conf
when an operator deploys app with wanted Running
then version 8 of app is Complete within 10 s

# Only the last ten versions keep their contents.
then app keeps crash crash five four one three two
when an operator deploys app with program /v3
when an operator deploys app with program /v4
when an operator deploys app with program /v5
when an operator deploys app with program /v6
when an operator deploys app with program /v7
then the copies of app are a:/v7 b:/v7 within 20 s
then app keeps five five four one three two within 5 s

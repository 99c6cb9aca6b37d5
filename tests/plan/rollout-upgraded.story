# Below cluster version 5 nothing is kept, so a bad file costs one copy.
given the cluster has version 4
given host a
given host b
given host c
when a client puts one at /:files/conf
when a client puts one at /:files/web
when an operator deploys app with copies 3 program /v1 files {"conf":"/:files/conf"}
when an operator deploys web with copies 1 program /v1 files {"conf":"/:files/web"}
then version 1 of app is Complete within 5 s
when a client puts two at /:files/conf
then version 2 of app is Complete within 20 s
when a client puts crash at /:files/conf
then version 3 of app is Failed within 15 s
then the copies of app are b:/v1 c:/v1 for 30 s
then app keeps nothing
then web keeps nothing

# After the upgrade, a version keeps the file that its copies have, and none of them restarts.
given the cluster has version 5
then web keeps one within 6 s
then the last version of web is 1 for 15 s
then web.1 was started 1 times

# The bad file is neither kept nor tried again.
then app keeps nothing
then the last version of app is 4
when a client puts two at /:files/conf
then app keeps two within 2 s
then version 4 of app is Complete within 150 s
then the last version of app is 4
then app.3 was started 2 times

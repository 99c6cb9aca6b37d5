# A host sees a new copy before it sees the copy's version. It must not start it with the old file.
given services are sharded
given host a
given host b
when a client puts one at /:files/conf
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 5 s
when the system records on a lag
when a client puts crash at /:files/conf
then the copies of app are b:/v1 within 3 s
then the copies of app are b:/v1 for 8 s
when the system records on a catch up
then version 2 of app is Failed within 15 s
then the copies of app are a:/v1 b:/v1 within 10 s

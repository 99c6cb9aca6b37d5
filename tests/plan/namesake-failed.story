# A version has failed on a host. It is tried at once on the next host with that name.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
given app.1 does not start on a
when an operator deploys app with program /v2
then version 2 of app is Complete within 25 s
then the copies of app are b:/v2 c:/v2
when host a is removed from the cluster
when host a boots
when host a joins again
then the node record of a has "member":9 within 5 s
given host d
when an operator deploys app with copies 3
then the copies of app are a:/v2 b:/v2 c:/v2 within 10 s

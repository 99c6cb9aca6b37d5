# A version keeps the host on which it fails for as long as it runs elsewhere.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
given app.1 does not start on a
when app.1 crashes
then the copies of app are b:/v1 c:/v1 within 15 s
then the failed nodes of app are a
when 910 s pass
then the failed nodes of app are a

# It forgets the host when a copy is healthy there.
when app.1 is repaired on a
when an operator deploys app with copies 3
then the copies of app are a:/v1 b:/v1 c:/v1 within 10 s
then the failed nodes of app are none within 15 s

# And when the host is removed.
when an operator deploys web with copies 2 program /v1 ports {"http":81}
then the copies of web are a:/v1 b:/v1 within 5 s
given web.1 does not start on a
when web.1 crashes
then the copies of web are b:/v1 c:/v1 within 15 s
then the failed nodes of web are a
when host a is removed from the cluster
then the failed nodes of web are none within 60 s

# A copy that has failed failures_max times is replaced on a node without a copy.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80} failures_max 3
then the copies of app are a:/v1 b:/v1 within 4 s
then version 1 of app is Complete within 5 s
given app.1 does not start on a
when app.1 crashes
when 2 s pass
then app.1 is Failed
then the copies of app are b:/v1 c:/v1 within 10 s
then app has 2 records within 3 s
then the copies of app are b:/v1 c:/v1 for 30 s

# Without failures_max it keeps trying where it is, like a service.
when an operator deploys web with copies 1 program /v1 ports {"http":81}
then the copies of web are a:/v1 within 4 s
then version 1 of web is Complete within 5 s
given web.1 does not start on a
when web.1 crashes
when 5 s pass
then web.1 is Failed for 60 s
then web has 1 records

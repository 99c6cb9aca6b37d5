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

# Without failures_max that is 3 times. If each node has a copy, one gets a second.
when an operator deploys web with copies 3 program /v1
then version 1 of web is Complete within 5 s
then the copies of web are a:/v1 b:/v1 c:/v1
given web.1 does not start on a
when web.1 crashes
then the copies of web are b:/v1 b:/v1 c:/v1 within 10 s
when web.1 is repaired on a

# The node is tried again after 15 minutes.
then the copies of web are b:/v1 b:/v1 c:/v1 for 880 s
then the copies of web are a:/v1 b:/v1 c:/v1 within 40 s

# A new version replaces one copy at a time. A new leader continues.
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1
then version 1 of app is Complete within 5 s
when an operator deploys app with program /v2

# The first copy is withdrawn before it is stopped.
then app.1 is withdrawn within 1 s
then the copies of app are a:/v1 b:/v1 c:/v1
then the copies of app are a:/v2 b:/v1 c:/v1 within 4 s
then the copies of app are a:/v2 b:/v1 c:/v1 for 2 s
when all leaders restart
then the copies of app are a:/v2 b:/v2 c:/v1 within 8 s
when an operator deploys app with paused true
then the copies of app are a:/v2 b:/v2 c:/v1 for 30 s
then version 2 of app is Pending
when an operator deploys app with paused false
then version 2 of app is Complete within 8 s
then the copies of app are a:/v2 b:/v2 c:/v2

when an operator deploys app with program /v3 parallel 2
then the copies of app are a:/v3 b:/v3 c:/v2 within 4 s
then version 3 of app is Complete within 10 s

# If the minimum spares no copy, the new one starts first.
when an operator deploys app with copies 1 min_healthy 1
then app has 1 records within 4 s
when an operator deploys app with program /v4
then the copies of app are a:/v3 b:/v4 within 2 s
then version 4 of app is Complete within 8 s
then the copies of app are b:/v4

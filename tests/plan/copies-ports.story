# A node gets only one copy that has ports, also in a drain.
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
when an operator drains a
then the copies of app are b:/v1 c:/v1 within 4 s
then app waits for Capacity
then the copies of app are b:/v1 c:/v1 for 10 s
when an operator undrains a
then the copies of app are a:/v1 b:/v1 c:/v1 within 2 s

# A version whose copies run, but fail their check, is reverted.
when an operator deploys app with check {"command":["/probe"],"every":1000}
then version 2 of app is Complete within 30 s
when app.1 fails its check on a
when an operator deploys app with program /v3
then version 3 of app is Failed within 30 s
then app.2 is ready
then app.3 is ready

# The address leaves a copy before that stops, and a rollout moves it once.
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1 ports {"http":80} address "10.0.0.50/24" shutdown_delay 0
then version 1 of app is Complete within 5 s
then app.address runs on a
given app.address does not stop on a
when an operator deploys app with program /v2
then the copies of app are a:/v1 b:/v2 c:/v2 within 10 s
then app.1 is withdrawn within 5 s
then the copies of app are a:/v1 b:/v2 c:/v2 for 5 s
when app.address is repaired on a
then app.address runs on b within 2 s
then version 2 of app is Complete within 10 s
then app.address was started 2 times

# A scale-down keeps the copy with the address.
when an operator deploys app with copies 1
then the copies of app are b:/v2 within 5 s
then app.address was started 2 times

# The only copy stops although the address has nowhere to go. The address is never without a copy.
when an operator deploys app with program /hang revert false
then app.address runs nowhere within 3 s
then app.address says no copy is ready within 1 s
when an operator deploys app with program /v3 copies 3
then version 4 of app is Complete within 15 s
then app.address is ready

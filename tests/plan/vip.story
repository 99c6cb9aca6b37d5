# The address of a deployment follows a ready copy, and moves only if it must.
given host a
given host b
given host c
when app.1 fails its check on a
when app.2 fails its check on b
when app.3 fails its check on c
when an operator deploys app with copies 3 program /v1 constraints [{"kind":"max-per-node","key":"app","limit":1},{"kind":"not-node","values":["d"]}] address "10.0.0.50/24" check {"command":["/probe"],"every":500,"fall":2,"ready_only":true}
then the copies of app are a:/v1 b:/v1 c:/v1 within 2 s
then app.address runs nowhere for 3 s
then app.address says no copy is ready
when app.2 is repaired on b
then app.address runs on b within 2 s
when app.1 is repaired on a
when app.3 is repaired on c
then version 1 of app is Complete within 5 s
then nothing is written for 20 s
then app.address runs on b

# A copy that fails its check loses it, and does not get it back.
when app.2 fails its check on b
then app.address runs on c within 2 s
when app.2 is repaired on b
then app.address runs on c for 20 s

# While no copy is ready, it stays. The first ready copy gets it.
when app.1 fails its check on a
when app.2 fails its check on b
when 2 s pass
when app.3 fails its check on c
then app.address runs on c for 20 s
when app.2 is repaired on b
then app.address runs on b within 2 s
when app.1 is repaired on a
when app.3 is repaired on c

# No other host gets it before the old one has released it.
given app.address does not stop on b
when app.2 fails its check on b
then app.address runs nowhere but on b for 10 s
when app.address is repaired on b
then app.address runs on c within 2 s
when app.2 is repaired on b

# The copy of a silent host runs on, but its address waits for the fence.
when host c is cut off
then app.address runs nowhere within 11 s
then app.address runs nowhere for 10 s
then app.address runs on a within 20 s
when host c is back
then app.address runs on a for 20 s

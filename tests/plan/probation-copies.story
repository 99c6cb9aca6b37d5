# Copies and their address leave a flapping host, unless no other node fits them.
given host a
given host b
when an operator deploys app with copies 2 program /v1 address "10.0.0.50/24"
when an operator deploys all with copies 3 program /v1 ports {"http":81}
then app.address runs on a within 5 s
given host c
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
then the copies of app are a:/v1 b:/v1 for 10 s
then app.address runs on a
when host a is cut off
when 7 s pass
when host a is back
then the copies of app are b:/v1 c:/v1 within 5 s
then app.address runs on b within 2 s
then the copies of all are a:/v1 b:/v1 c:/v1

# A new copy avoids it, and a rollout does not wait for it.
when an operator deploys new with copies 2 program /v1
then the copies of new are b:/v1 c:/v1 within 5 s
when an operator deploys all with program /v2
then version 2 of all is Complete within 30 s
then the copies of all are a:/v2 b:/v2 c:/v2 within 3 s

# Copies return when the probation has ended.
when an operator deploys new with copies 3
then the copies of new are b:/v1 c:/v1 c:/v1 within 5 s
then the node record of a lacks "probation" within 300 s
then the copies of new are a:/v1 b:/v1 c:/v1 within 15 s

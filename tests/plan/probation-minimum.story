# A copy runs on without a lease. So it leaves a flapping host only as far as the minimum allows.
given host a
given host b
when an operator deploys app with copies 2 program /v1 check {"command":["/bin/probe"],"every":500}
then the copies of app are a:/v1 b:/v1 within 5 s
given host c
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
then the copies of app are a:/v1 b:/v1 for 10 s
when app.2 fails its check on b
then app.2 is not ready within 5 s
when host a is cut off
when 7 s pass
when host a is back
then the node record of a has "probation":"Recovering" within 5 s
then the copies of app are a:/v1 b:/v1 for 10 s

when app.2 is repaired on b
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
then the copies of app are b:/v1 c:/v1 within 5 s

# A copy on a host in maintenance is left alone: by a rollout, and when the host falls silent.
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1
then version 1 of app is Complete within 5 s
when the maintenance of a begins
when 1 s pass
when an operator deploys app with program /v2
then the copies of app are a:/v1 b:/v2 c:/v2 within 15 s
then app waits for Minimum within 5 s
when host a is cut off
then the copies of app are a:/v1 b:/v2 c:/v2 for 60 s
then version 2 of app is Pending
when host a is back
when 2 s pass
when the maintenance of a ends
then version 2 of app is Complete within 15 s
then the copies of app are a:/v2 b:/v2 c:/v2

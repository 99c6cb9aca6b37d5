# While a rollout is paused, the last ready copy of the stable version stays on a flapping host.
given host a
when an operator deploys app with copies 1 min_healthy 0 program /v1
then the copies of app are a:/v1 within 5 s
given host b
when 15 s pass
when an operator deploys app with paused true program /v2
when host a is cut off
when 7 s pass
when host a is back
then the copies of app are a:/v1 for 10 s
when host a is cut off
when 7 s pass
when host a is back
then the node record of a has "probation":"Recovering" within 5 s
then the copies of app are a:/v1 for 10 s

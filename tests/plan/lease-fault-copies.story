# A copy on a host without a lease runs on until its replacement is healthy.
given the setting health.failed_after is 10s
given host a
given host b
given host c
when an operator drains c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
when host a cannot write its hold
then the copies of app are a:/v1 b:/v1 for 40 s
then app waits for Capacity
when an operator undrains c
then the copies of app are a:/v1 b:/v1 c:/v1 within 2 s
then the copies of app are b:/v1 c:/v1 within 10 s
when host a can write its hold
then app has 2 records within 5 s

# A rollout goes on, and ends the outdated copy last.
when an operator deploys all with copies 3 program /v1 ports {"http":81} min_healthy 1
then version 1 of all is Complete within 8 s
when host a cannot write its hold
when 12 s pass
when an operator deploys all with program /v2
then the copies of all are a:/v1 b:/v2 c:/v2 within 20 s
then version 2 of all is Complete within 10 s
then the copies of all are b:/v2 c:/v2 within 3 s
when host a can write its hold
then the copies of all are a:/v2 b:/v2 c:/v2 within 8 s

# So does a drain.
when host a cannot write its hold
when 12 s pass
when an operator drains a
then the copies of all are b:/v2 c:/v2 within 8 s

# No ready copy stops for a new one that would wait for its "after". Here that is a job that fails.
given host a
when an operator defines the job schema with command ["/bin/migrate"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
when an operator deploys app with copies 1 program /v1 after ["schema"]
then version 1 of app is Complete within 8 s
when an operator runs the job schema
when an operator deploys app with program /v2
then the copies of app are a:/v1 for 5 s
then the rollout of app says waits for schema, which is a job that has yet to succeed
when the process of schema exits with 3
then the copies of app are a:/v1 for 3 s
then the rollout of app says waits for schema, which is a job whose last run has not succeeded
then app waits for Nothing

# The wait counts against the deadline. The revert needs no start.
then version 2 of app is Failed within 60 s
then version 3 of app is Complete within 1 s
then the copies of app are a:/v1
then app.1 was started 1 times

# The rollout goes on as soon as the job has succeeded.
when an operator runs the job schema
when an operator deploys app with program /v2
then the copies of app are a:/v1 for 5 s
when the process of schema exits with 0
then the copies of app are a:/v2 within 4 s
then version 4 of app is Complete within 5 s

# A further run holds back no version that has started, so a copy moves to a host that joins.
when an operator deploys app with copies 2
then the copies of app are a:/v2 a:/v2 within 5 s
when an operator runs the job schema
given host b
then the copies of app are a:/v2 b:/v2 within 15 s

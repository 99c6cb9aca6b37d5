# The last good version can always start, whatever has become of the job that it is after.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
when an operator deploys app with copies 1 program /v1 after ["schema"] deadline 60000
then version 1 of app is Complete within 8 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when an operator deploys app with program /v2
when 3 s pass
when app.1 crashes
then app.1 was started 2 times within 5 s

# A missing copy gets the old version, while the job runs and after its failure.
when an operator deploys app with copies 2
then the copies of app are a:/v1 a:/v1 within 5 s
when the process of schema exits with 3
when an operator deploys app with copies 3
then the copies of app are a:/v1 a:/v1 a:/v1 within 5 s
then the rollout of app says waits for schema, which is a job whose last run has not succeeded

# A rollback and a restart inherit the clearance.
when an operator rolls app back to 1
then version 3 of app is Complete within 10 s
when an operator deploys app with copies 1 restart 4
then version 4 of app is Complete within 20 s
then the copies of app are a:/v1

# A version that has never been cleared has none to pass on.
when an operator rolls app back to 2
then the copies of app are a:/v1 for 10 s

# Old copies that were stopped for a job return only if it fails.
when an operator deploys app with wanted Stopped
when 5 s pass
when an operator runs the job schema
when an operator deploys app with wanted Running
then app.1 runs nowhere for 5 s
when the process of schema exits with 3
then the copies of app are a:/v1 within 5 s

# One success clears a version for good, also in the middle of its rollout.
when an operator deploys app with copies 3
then the copies of app are a:/v1 a:/v1 a:/v1 within 5 s
when an operator runs the job schema
when 3 s pass
when the process of schema exits with 0
when 2 s pass
when an operator runs the job schema
when 2 s pass
when the process of schema exits with 3
when all leaders restart
then version 5 of app is Complete within 30 s
then the copies of app are a:/v2 a:/v2 a:/v2

# A cleared definition starts also after the history has dropped it, and after the job's removal.
when an operator deploys app with copies 1
when an operator deploys app with program /never0
when an operator deploys app with program /never1
when an operator deploys app with program /never2
when an operator deploys app with program /never3
when an operator deploys app with program /never4
when an operator deploys app with program /never5
when an operator deploys app with program /never6
when an operator deploys app with program /never7
when an operator deploys app with program /never8
when an operator deploys app with program /never9
then the copies of app are a:/v2 within 5 s
when a client deletes /:jobs/schema
when a client deletes /:services/schema
when an operator deploys app with program /v1
then the copies of app are a:/v1 within 10 s

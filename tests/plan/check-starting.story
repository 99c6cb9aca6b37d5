# A start that takes its time is no fault, nor is the wait of another service for it.
given host a
when db fails its check on a
given db runs on a check {"command":["/probe"],"every":1000,"grace":20000,"ready_only":true}
given web is to run after ["db"]
then db says its check has not passed yet: /probe has failed within 3 s
then db is starting for 10 s
then web is starting for 3 s
then db is not starting within 10 s
then db says its check fails: /probe has failed
then web is not starting within 1 s
when db is repaired on a
then web is ready within 5 s

# What has been ready has no grace, also after a restart of the member.
when a client sets restart of db to 1
then db is not ready within 1 s
then db is ready within 3 s
when db fails its check on a
then db says its check fails within 5 s
then db is not starting
when the member of a restarts
then db is not starting for 10 s

# A job is on its way only while it has a run.
when an operator defines the job schema with command ["/migrate"]
given app is to run after ["schema"]
then app says which is a job that has never run; use "blixard job run schema" within 3 s
then app is not starting
when an operator runs the job schema
then app is starting within 3 s
then schema runs on a within 3 s
when the process of schema exits with 3
then app is not starting within 3 s

# Only a success of the job's present definition lets a new version go.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
when an operator deploys app with copies 1 program /v1 after ["schema"] deadline 60000
then version 1 of app is Complete within 8 s
when the record of schema says command ["/migrate2"]
when an operator deploys app with program /v2
given web is defined wanted Running after ["schema"]
then the copies of app are a:/v1 for 10 s
then the rollout of app says waits for schema, which is a job whose present definition has not run
then web says waits for schema, which is a job whose present definition has not run

# A run that began before the change is one of the earlier definition.
when an operator runs the job schema
then schema runs on a within 3 s
when 2 s pass
when the record of schema says command ["/migrate3"]
when 1 s pass
when the process of schema exits with 0
then the copies of app are a:/v1 for 5 s
then web runs nowhere
when an operator runs the job schema
when 3 s pass
when the process of schema exits with 3
then the copies of app are a:/v1 for 5 s

# A definition that returns needs no further run.
when the record of schema says command ["/migrate1"]
then the copies of app are a:/v2 within 5 s
then web runs on a within 3 s

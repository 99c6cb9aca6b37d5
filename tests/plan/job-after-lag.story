# A replica that lags has the former success of a job, which clears no new definition.
given services are sharded
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given app runs on a command ["/v1"] after ["schema"]
then app is ready within 5 s
when the replicas on a lag except that of app
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when the record of app says command ["/v2"] restart 1
then app runs on a as /v1 5000 for 10 s
when the replicas on a catch up
then schema runs on a within 3 s
then app runs on a as /v1 5000 for 3 s
when the process of schema exits with 0
then app runs on a as /v2 5000 within 5 s

# The same holds for the leader of the deployments.
when an operator deploys front with copies 1 program /v1 after ["schema"] deadline 60000
then version 1 of front is Complete within 10 s
when the leaders lose sight of each other
when the record of schema says command ["/migrate3"]
when an operator runs the job schema
when an operator deploys front with program /v2
then the copies of front are a:/v1 for 10 s
when the leaders see each other again
then schema runs on a within 3 s
then the copies of front are a:/v1 for 10 s
when the process of schema exits with 0
then version 2 of front is Complete within 20 s

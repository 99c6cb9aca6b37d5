# A restart with a new stop timeout takes the service from its host, so it waits for the job too.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given app runs on a command ["/v1"] after ["schema"]
then app is ready within 5 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when the record of app says command ["/v2"] stop_timeout 700 restart 1 start_request 1
then app runs on a as /v1 5000 for 10 s
then app is ready
when the process of schema exits with 3
then the record of app has waits for schema, which is a job whose last run has not succeeded within 3 s
then app runs on a as /v1 5000 for 5 s
when an operator runs the job schema
when the record of app says restart 2
then app runs on a as /v1 5000 for 10 s
when the process of schema exits with 0
then app runs on a as /v2 700 within 10 s
then app needs no restart within 5 s
then app was started 2 times

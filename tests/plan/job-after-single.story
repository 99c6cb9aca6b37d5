# A single service runs on with its former definition while a job holds the new one back.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given app runs on a command ["/v1"] after ["schema"]
then app is ready within 5 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when the record of app says command ["/v2"] restart 1 start_request 1
then app runs on a as /v1 5000 for 3 s
then app is ready
when app crashes
then app was started 2 times within 5 s
then app runs on a as /v1 5000 within 20 s
then app is ready within 10 s

# The failure of the job is the answer to the restart.
when the process of schema exits with 3
then the record of app has "result":"Failed" within 3 s
then the record of app has waits for schema, which is a job whose last run has not succeeded
when the member of a restarts
when 3 s pass
when app crashes
then app was started 3 times within 10 s
then app runs on a as /v1 5000 within 20 s
then app is ready within 20 s
then app needs a restart

# A restart follows the success, also after a crash in between.
when an operator runs the job schema
when the record of app says restart 2
when 2 s pass
when app crashes
then app was started 4 times within 20 s
then app runs on a as /v1 5000 within 20 s
then app runs on a as /v1 5000 for 10 s
when the process of schema exits with 0
then app runs on a as /v2 5000 within 5 s
then app needs no restart within 5 s
then app is ready within 20 s

# Each cleared definition starts at once when it returns, also after a stop.
when the record of schema says command ["/migrate3"]
when an operator runs the job schema
when 3 s pass
when the process of schema exits with 3
when the record of app says command ["/v1"] restart 3
then app runs on a as /v1 5000 within 3 s
when an operator stops app
then app runs nowhere within 5 s
when 2 s pass
when the record of app says command ["/v3"]
when an operator starts app
then app says waits for schema, which is a job whose last run has not succeeded within 5 s
then app runs nowhere for 5 s
when the record of app says command ["/v2"]
then app runs on a as /v2 5000 within 5 s

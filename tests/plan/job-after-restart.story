# The restart of a single service that has never run names the job that it waits for.
given host a
when an operator defines the job schema with command ["/migrate1"]
given app is defined command ["/v1"] after ["schema"]
when an operator starts app
then app says waits for schema, which is a job that has never run within 5 s
when an operator runs the job schema
then schema runs on a within 3 s
when the record of app says restart 1 start_request 2
then app runs nowhere for 3 s

# A job that will not succeed by itself is the answer, and the start goes on waiting.
when the process of schema exits with 3
then the record of app has "result":"Failed" within 3 s
then app says whose last run has not succeeded; use "blixard job run schema" within 3 s

# The reason follows the job while a restart is open.
when an operator runs the job schema
then schema runs on a within 3 s
when the record of app says restart 2 start_request 3
then app says waits for schema, which is a job that has yet to succeed within 3 s
when the process of schema exits with 0
then app runs on a as /v1 5000 within 5 s
then app is ready within 5 s

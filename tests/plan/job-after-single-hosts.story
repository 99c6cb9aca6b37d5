# The former definition of a single service moves with it, also to a host that joins later.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given app runs on a program @1 command ["./run"] after ["schema"]
then app is ready within 5 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when the record of app says program @2 command ["./serve"]
when 3 s pass
when the process of schema exits with 3
given host b
when 5 s pass
when host a shuts down
then app runs on b as /1/run 5000 within 20 s
then app is ready within 10 s
then app needs a restart
given host c
when 5 s pass
when host b is cut off
then app runs on c as /1/run 5000 within 60 s
when an operator runs the job schema
when 3 s pass
when the process of schema exits with 0
when the record of app says restart 1
then app runs on c as /2/serve 5000 within 5 s

# The hosts keep that program also if the definition changes while the service has no host.
then app is ready within 10 s
when host c shuts down
then app runs nowhere within 20 s
when 5 s pass
when downloads of @3 on all fail
when the record of app says program @3
when host c boots
then app runs on c as /2/serve 5000 within 60 s

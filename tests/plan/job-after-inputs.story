# A former definition starts with its own secrets and files, as far as they still exist.
given host a
when a client puts the template /:files/old as one
when a client puts the template /:files/new as two
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given app runs on a command ["/v1"] after ["schema"] files {"conf":"/:files/old"} file_options {"conf":"template"}
then app has on a the files one within 5 s
then app is ready within 5 s
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
when the record of app says command ["/v2"] files {"conf":"/:files/new"} secrets {"pw":"typo"}
when 3 s pass
when the process of schema exits with 3
when app crashes
then app was started 2 times within 20 s
then app runs on a as /v1 5000 within 20 s
then app has on a the files one within 1 s
given host b
when 5 s pass
when host a is cut off
then app runs on b as /v1 5000 within 60 s
then app has on b the files one within 1 s

# A file that was renamed and pruned has the new one in its place.
when a client deletes /:files/old
when app crashes
then app has on b the files two within 20 s
then app runs on b as /v1 5000 within 20 s

# A drain asks the next host about the former definition, and not about the secret that the new one lacks.
when host a is back
when 30 s pass
when an operator drains b
then app runs on a as /v1 5000 within 20 s
then app is ready within 5 s

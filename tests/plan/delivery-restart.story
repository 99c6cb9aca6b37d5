# A new program waits for a restart, and the hosts keep the one that runs.
given host a
given host b
given db runs on a program @1 command ["./run"]
then db needs no restart
when downloads of @2 on all stall
when a client sets program of db to @2
then db needs a restart
then host a stores @1 for 2 s

# The restart waits for the program, and meanwhile the service is ready.
when the record of db says restart 1
then db is ready for 10 s
when the member of a restarts
then db is ready for 5 s
then db runs on a as /1/run 5000
when downloads of @2 on all work
then db runs on a as /2/run 5000 within 3 s
then db needs no restart within 1 s
then host all stores @2 within 2 s
then db was started 2 times

# A program that cannot be had fails the restart, and harms nothing.
when downloads of @3 on all fail
when the record of db says program @3 restart 2 start_request 1
then the record of db has "result":"Failed" within 3 s
then the record of db has its host cannot get the program: 404 Not Found
then db is ready for 10 s
then db needs a restart
when downloads of @3 on all work
then db runs on a as /2/run 5000 for 5 s
when a client sets restart of db to 3
then db runs on a as /3/run 5000 within 2 s

# A new stop timeout takes the service from its host, so that waits too.
when downloads of @4 on all stall
when the record of db says program @4 stop_timeout 700 restart 4
then db runs on a as /3/run 5000 for 10 s
when downloads of @4 on all work
then db runs on a as /4/run 700 within 10 s

# A service with an installed program gets a delivered one.
given web runs on b shared true command ["/v1"]
when downloads of @5 on b stall
when the record of web says program @5 command ["./run"] restart 1
then web runs on b as /v1 5000 for 5 s
when downloads of @5 on b work
then web runs on b as /5/run 5000 within 2 s

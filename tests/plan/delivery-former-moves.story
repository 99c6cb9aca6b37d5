# A service whose new program cannot be had fails over with its former program.
given host a
given host b
given host c
given db runs on a program @1 command ["./run"]
when downloads of @2 on all fail
when the record of db says program @2
then db runs on a as /1/run 5000 for 3 s
when host a is cut off
then db runs on b as /1/run 5000 within 40 s
then db is ready within 10 s
then db needs a restart

# It also leaves a host that shuts down.
when host b shuts down
then db runs on c as /1/run 5000 within 10 s
then db is ready within 10 s

# The new program takes a restart, as on its first host.
when downloads of @2 on all work
then db runs on c as /1/run 5000 for 3 s
when a client sets restart of db to 1
then db runs on c as /2/run 5000 within 3 s
then db needs no restart within 3 s

# It fails over with its former command, too, while a restart waits for the program.
when host a is back
when 20 s pass
when downloads of @3 on all stall
when the record of db says program @3 command ["./new"] restart 2
when 2 s pass
when host c is cut off
then db runs on a as /2/run 5000 within 60 s

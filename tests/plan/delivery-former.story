# A service whose new program cannot be had is supervised as before, with its former program.
given host a
given host b
given db runs on a program @1 command ["./run"] check {"command":["/probe"],"every":1000,"restart_after":1000}
when downloads of @2 on all fail
when the record of db says program @2 restart 1 start_request 1
then the record of db has "result":"Failed" within 3 s
when db crashes
then db was started 2 times within 5 s
then db runs on a as /1/run 5000 within 5 s
then db is ready within 10 s
then db needs a restart

when db hangs on a
then db was started 3 times within 15 s
then db is ready within 15 s
then db runs on a as /1/run 5000

# A new member knows that from the record.
when the member of a restarts
when 3 s pass
when db crashes
then db was started 4 times within 10 s
then db runs on a as /1/run 5000 within 5 s

# A restart is still refused, until the program is there.
then db is ready within 10 s
when a client sets restart of db to 2
then db runs on a as /1/run 5000 for 3 s
when downloads of @2 on all work
when 1 s pass
when a client sets restart of db to 3
then db runs on a as /2/run 5000 within 3 s
then db needs no restart within 3 s

# The former program does not get the command of a new definition.
when downloads of @3 on all fail
when the record of db says program @3 command ["./new"]
when 2 s pass
when db crashes
then db was started 6 times within 20 s
then db runs on a as /2/run 5000 within 20 s

# Nor does a restart that waits for its program keep the service down.
then db is ready within 30 s
when downloads of @4 on all stall
when the record of db says program @4 restart 4
when 2 s pass
when db crashes
then db was started 7 times within 30 s
then db runs on a as /2/run 5000 within 40 s
when downloads of @4 on all work
then db runs on a as /4/new 5000 within 30 s

# A migration of any service moves all. They stop against the order of "after", and start in it.
given host a
given host b memory 1000
given db runs on a colocation shop check {"command":["/probe"],"every":1000,"grace":5000}
given app runs on a colocation shop after ["db"]
given web runs on a colocation shop after ["app"]
given these are never apart: db app web
when an operator migrates app to b
then the migration of app succeeded within 5 s
then the steps were -web@a -app@a -db@a +db@b +app@b +web@b
then web runs on b
then db has no reservation
then web has no reservation
then nothing is written for 5 s

# The next rank waits until the one before it is ready. A new leader continues.
given these are never apart: db app web
when db fails its check on a
when an operator migrates web to a
then db has a copy on a within 3 s
then web has a reservation
when another member leads
then app runs nowhere for 2 s
when db is repaired on a
then the migration of web succeeded within 5 s
then the steps were -web@b -app@b -db@b +db@a +app@a +web@a

# A target that does not fit all is refused, and nothing stops.
given these are never apart: db app web
when a client sets memory of db to 600
when a client sets memory of app to 600
when an operator migrates db to b
then the migration of db failed: the colocation shop as a whole: b has 1000 MiB within 2 s
when a client sets memory of app to 0
given web is not installed on b
when 3 s pass
when an operator migrates app to b
then the migration of app failed: (for web) within 2 s
then the steps were none
when web is repaired on b
when 3 s pass

# A drain makes one migration, and a restore makes one back.
given the setting drain.parallel is 4
when an operator drains a
then web runs on b within 5 s
then the steps were -web@a -app@a -db@a +db@b +app@b +web@b
then db came from a
when an operator undrains a
then a restore of a would give app:a db:app web:app
then a fill of a would give nothing

# A service in maintenance keeps the others where they are.
when a client sets maintenance of db to true
then a restore of a would give app:skipped db:skipped web:skipped
when an operator drains b
then web runs on b for 5 s
when an operator undrains b
when a client sets maintenance of db to false

# A service that does not run leaves first, and follows afterwards. A stopped one stays stopped.
given app does not start on b
when app crashes
then app is Failed within 2 s
when an operator stops web
then web is Stopped within 2 s
given these are never apart: db app web
when an operator migrates db to a
then app runs on a within 5 s
then the steps were -db@b +db@a +app@a

# The services of a colocation are in different groups, whose leaders may not see each other.
given services are sharded
given host a
given host b
given host c
given db runs on a colocation shop check {"command":["/probe"],"every":1000,"grace":5000}
given app runs on a colocation shop after ["db"]
given web runs on a colocation shop after ["app"]
given these are never apart: db app web
given cache runs on a colocation shop
given these are never apart: db app web cache
when db fails its check on b
when an operator migrates db to b
when the leaders lose sight of each other
when 3 s pass
then web runs on a
when the leaders see each other again
then db has a copy on b within 3 s
when the leaders lose sight of each other
when db is repaired on b
when 3 s pass
when the leaders see each other again
then the migration of db succeeded within 5 s
then web runs on b
then cache runs on b

# Each leader wants to place its services at the same moment.
when an operator stops db
when an operator stops app
when an operator stops web
when an operator stops cache
when 3 s pass
when the leaders lose sight of each other
when an operator starts db
when an operator starts app
when an operator starts web
when an operator starts cache
when 5 s pass
when the leaders see each other again
then web is Running within 5 s
then cache is Running within 1 s

# A raised stop timeout applies to the next planned stop. The guard keeps the agreed one.
given host a
given host b
given db runs on a command ["/v1"]
when a client sets stop_timeout of db to 60000
when 2 s pass
then db gets from the guard of a a stop timeout of 5000 ms
then the record of db has "stop_agreed":5000
when a client sets restart of db to 1
then db runs on a as /v1 60000 within 5 s
then db was stopped with a raised timeout of 60000 ms on a

# Also if the restart comes with it, and for a shared service.
given cache runs on b shared true command ["/v1"]
when the record of cache says stop_timeout 9000 restart 1
then cache runs on b as /v1 9000 within 2 s
then cache was stopped with a raised timeout of 9000 ms on b

# A migration waits for that time, although it exceeds the minute that a phase may take.
when a client sets stop_timeout of db to 90000
when 1 s pass
given the calls for db wait on a
when an operator drains a
when 100 s pass
when db is repaired on a
then the migration of db succeeded within 5 s
then db was stopped with a raised timeout of 90000 ms on a

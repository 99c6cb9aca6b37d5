# A drain copies local data only if it is told to.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
given host c
when an operator drains a
then db runs on a for 40 s

# A target with other files is refused, and the next attempt takes another one.
when the directory /d on b is filled
when the drain of a copies data
then the migration of db failed: it has other files within 3 s
then db runs on c within 45 s
then the migration of db succeeded within 2 s
then the directory /d on b has 1 writes

# The way back copies nothing by itself.
when an operator undrains a
then db runs on c for 40 s

# The deadline ends the passes that run beside the service. The last one copies the rest.
when the drain of c copies data
when an operator drains c within 1 s
then db is Migrating within 2 s
then db runs on a within 7 s
then the migration of db succeeded within 2 s
then the directory /d on a has 4 writes

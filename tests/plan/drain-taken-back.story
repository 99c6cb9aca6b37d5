# The end of a drain ends its migrations that have not stopped their service yet.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts db
then db runs on a within 3 s
then db is Running within 2 s
when the drain of a copies data
when an operator drains a
then the directory /d on b is partial within 3 s
when an operator undrains a
then db runs on a for 15 s
then the migration of db failed: the drain has ended on a

# A host gets a service with a new unit before it is done with the old one. It ends the old unit,
# and starts the new one.
given host a
given db is to run unit old.service
then db is Running within 5 s
when an operator stops db
then db is Stopped within 3 s
given the calls for old wait on a
given the unit of old was started by hand on a
when 1 s pass
when a client sets unit of db to db.service
when an operator starts db
when an operator forces the start of db
when 2 s pass
when old is repaired on a
then db runs on a within 30 s
then db was started 1 times
then old runs nowhere

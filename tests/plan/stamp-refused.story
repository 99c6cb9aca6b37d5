# The data of a running service is declared, and its directory has the stamp of another service. The
# unit runs on, and its record says why it gets no stamp.
given host a
given old is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts old
then old runs on a within 3 s
when an operator stops old
then old is Stopped within 3 s
when a client deletes /:services/old
given db runs on a
when the record of db says data {"path":"/d"}
then db says blixard svc data db --accept a within 2 s
then db is ready
when the member of a restarts
when 3 s pass
then nothing is written for 20 s

# That ends when the directory passes.
when the directory /d on a is wiped
then db has no explanation within 10 s
then the record of db has "data_stamp"
then db runs on a

# A member restarts, and its replicas begin with records from before its own report of a stop. It
# has a lease, but starts nothing from them. What still runs there is left alone.
given services are sharded
given host a
given web runs on a
given db runs on a
given host b
when the records of this moment are kept
when an operator migrates web to b
then web runs on b within 5 s
when the member of a restarts with the kept records
then the gate of a refuses web for 10 s
then web runs on b
then db runs on a
when the replicas on a catch up
then web runs on b for 2 s
then db runs on a
when an operator stops db
then db runs nowhere within 2 s

# The reservation of a VM is Pending during its start, Bound while it runs, and follows it.
given host a
given host b
given the VM web is to run
given web is prepared slowly on a
then the reservation of web is Pending on a within 2 s
then the reservation of web is Pending on a for 3 s
when web is repaired on a
then the VM web is Running within 2 s
then the reservation of web is Bound on a
when an operator migrates web to b
then the migration of web succeeded within 10 s
then the reservation of web is Bound on b within 2 s
when host b is cut off
then web runs on a within 90 s
then the reservation of web is Bound on a within 1 s
when host b is back
when an operator stops the VM web
then the VM web is Stopped within 5 s
then web has no reservation

# A start that fails leaves none.
given the VM odd is to run config_hash other
then the reservation of odd is Pending on a within 3 s
then the VM odd is Failed within 5 s
then odd has no reservation

# That of a program stays as it is.
when a client puts {"node":"b","state":"Bound"} at /:reservations/db
given the VM db runs on a
when an operator stops the VM db
then the VM db is Stopped within 5 s
then the reservation of db is Bound on b

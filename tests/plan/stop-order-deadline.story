# At the deadline of a drain, the host stops the services in the reverse order of "after".
given host a
given db runs on a
given web runs on a after ["db"]
given the calls for web wait on a
when an operator drains a within 2 s
then db runs on a for 10 s
when web is repaired on a
then db runs nowhere within 2 s
then web runs nowhere

# A dependent that does not stop in its time is not awaited.
when an operator undrains a
then web runs on a within 5 s
given web does not stop on a
when an operator drains a within 1 s
then db runs nowhere within 4 s

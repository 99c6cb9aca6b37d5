# In maintenance a service is not restarted, not drained, and does not fail over.
given the setting health.failed_after is 10s
given host a
given db runs on a
given web runs on a shared true
given host b
when a client sets maintenance of db to true
when a client sets maintenance of web to true
then the waiver of db is InEffect within 2 s
when an operator drains a
then db runs on a for 10 s
when an operator undrains a
when host a is cut off
then db runs on a for 60 s
then web runs on a
when host a is back
when db crashes
then db runs nowhere for 30 s
then db is Failed

# An operator's restart is carried out.
when a client sets restart of db to 1
then db runs on a within 2 s
then db is Running within 5 s
when db crashes
then db runs nowhere for 10 s
when a client sets maintenance of db to false
when a client sets maintenance of web to false
then db runs on a within 3 s
then the waiver of db is None within 5 s

# The maintenance of a node is that of its services, also across a reboot. It gets no others.
when the maintenance of a begins
then the waiver of db is InEffect within 2 s
given new is to run
then new runs on b within 3 s
when host a shuts down
then db runs nowhere for 30 s
when host a boots
then db runs nowhere for 30 s
then web runs nowhere
when the maintenance of a ends
then db runs on a within 5 s
then web runs on a within 5 s
then the waiver of db is None within 10 s

# The maintenance of a node ends with its record.
when an operator stops db
then db is Stopped within 3 s
when the maintenance of a begins
when 2 s pass
when web crashes
when host a is cut off
then web runs nowhere for 30 s
when a client deletes /:nodes/a
then web runs on b within 3 s

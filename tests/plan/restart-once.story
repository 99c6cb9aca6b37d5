# The member restarts after systemd has restarted the unit, and before the record says so.
given host a
given web runs on a command ["/v1"]
when a client sets command of web to ["/v2"]
given the calls for web wait on a
when a client sets restart of web to 1
when 1 s pass
when host a is cut off
when web is repaired on a
when 1 s pass
then web was started 2 times
when the member of a restarts
when host a is back
when 3 s pass
then web runs on a as /v2 5000
then web needs no restart
then web was started 2 times

# If the call has not reached systemd, the next member makes it.
given the calls for web wait on a
when a client sets restart of web to 2
when 1 s pass
when the member of a restarts
when web is repaired on a
then web was started 3 times within 3 s
when 3 s pass
then web was started 3 times

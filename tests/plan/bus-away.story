# Only a start by the cluster binds a running unit to the guard. If that call does not reach systemd,
# the host repeats it within a second, however often the service has failed before.
given host a
given web runs on a
given web does not start on a
when web crashes
then web has failed 6 times within 60 s
when no call for web reaches systemd on a
given the unit of web was started by hand on a
when the member of a restarts
when 35 s pass
when web is repaired on a
then web is bound to the guard of a within 1 s

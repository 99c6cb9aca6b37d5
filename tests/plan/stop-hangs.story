# systemd may wait for ever for the stop of a shared service. The host kills such a unit, also if the
# service is started there again during the stop.
given host a
given web runs on a shared true
given the calls for web wait on a
when an operator stops web
when 1 s pass
when an operator starts web
when 1 s pass
given the stop of web hangs on a
then host a has killed 1 times within 2 s
then web runs on a within 2 s
then web was started 2 times

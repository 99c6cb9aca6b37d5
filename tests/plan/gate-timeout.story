# An operator may start a unit by hand before the cluster does. So the gate alone gives the unit the
# stop timeout that the leader waits for.
given host a
given host b
given web runs on a stop_timeout 2000
then web gets from the guard of b a stop timeout of 2000 ms within 1 s

# A service that crashes is started again on its host, after a moment.
given host a
given host b
given web runs on a
when web crashes
then web runs nowhere
then web runs on a within 10 s

# A stop that has ended late is no reason to kill the next run.
given web does not stop on a
when an operator stops web
then host a has killed 1 times within 2 s
when web crashes
then web is Stopped within 2 s
when web is repaired on a
when an operator starts web
then web runs on a within 2 s
when an operator stops web
then web is Stopped within 2 s
then host a has killed 1 times

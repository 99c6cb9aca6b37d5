# The leaders of two groups do not see each other's services. The uses in the system group keep them
# from giving away the same room, or the same unit.
given services are sharded
given host a cpu 1000
when the leaders lose sight of each other
given db is to run cpu 600
given web is to run cpu 600
then db runs on a within 2 s
then web runs nowhere for 5 s
then web says cpu
when an operator stops db
then web runs on a within 3 s

given api is to run unit "one.service"
given www is to run unit "one.service"
then api is Running within 2 s
then www says its unit belongs to service api within 2 s
when an operator stops api
then www is Running within 3 s

# Two services can get one floating address while they are in different groups. Only one has it.
given host a
given host b
given db is to run address "10.0.0.50/24" prefer a
then db runs on a within 3 s
given twin is defined
when the record of twin says address "10.0.0.50" prefer b wanted Running
then twin says its address belongs to service db within 2 s

# The address stays with its service through a failover.
when host a is cut off
then db runs on b within 40 s
then twin runs nowhere for 3 s
when host a is back

when an operator stops db
then twin runs on b within 5 s
when an operator starts db
then db says its address belongs to service twin within 2 s

# Both want it at one look.
when an operator stops db
when an operator stops twin
then twin is Stopped within 3 s
when the record of db says prefer a wanted Running
when the record of twin says prefer b wanted Running
then db is Running within 3 s
then twin says its address belongs to service db within 2 s

# A stored record has the address of a node, which the rules for records would refuse now.
given host c
when the member of c has the address 10.0.0.3
given old is defined
when the record of old says address "10.0.0.3/24" prefer a wanted Running
then old says its address belongs to node c within 2 s
then old runs nowhere for 2 s
when the member of c has the address 10.0.0.4
then old runs on a within 3 s

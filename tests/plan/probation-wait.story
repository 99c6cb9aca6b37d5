# The wait for the stop on a flapping host has the fence as its deadline.
given host a
given db runs on a
given host b
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
then db runs on a within 3 s
when 20 s pass
when host a is cut off
then the node record of a has "probation":"Flapping" within 7 s
then the wait of db is Stop with 10 to 16 s left within 2 s
then db runs nowhere for 10 s
then db runs on b within 6 s

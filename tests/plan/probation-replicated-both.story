# A working service does not leave for a host whose probation merely ends first.
given host a
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
given host b
given host c
when 15 s pass
when host b is cut off
when 7 s pass
when host b is back
when host a is cut off
when 7 s pass
when host a is back
when host b is cut off
when 7 s pass
when host b is back
when 20 s pass
when host a is cut off
when 7 s pass
when host a is back
then db runs on a within 3 s
when the directory /d on a gets a copy as /d on b
when a client sets data_nodes of db to ["a","b"]
then the node record of b has "probation":"Recovering"
then db runs on a for 400 s

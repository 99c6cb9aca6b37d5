# While a host is cut off, it has the only current copy of replicated data. So the service can leave only
# after the lapse, when another copy has caught up.
given host a
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
given host b
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
then db runs on a within 3 s
when 20 s pass
when host a is cut off
when 7 s pass
when host a is back
then db runs on a within 3 s
then db runs on a for 40 s
when the directory /d on a gets a copy as /d on b
when a client sets data_nodes of db to ["a","b"]
then db runs on b within 3 s
then the node record of a has "probation":"Recovering" within 2 s

# An operator may bring it back.
when the directory /d on b gets a copy as /d on a
when an operator migrates db to a
then db runs on a within 5 s
then db runs on a for 20 s

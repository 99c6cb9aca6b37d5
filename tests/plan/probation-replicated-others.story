# While replicated data waits to leave a host that has its lease again, the other services stay there.
# Those that belong with the data leave with it.
given host a
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true} colocation shop
given app runs on a colocation shop after ["db"]
given side runs on a constraints [{"kind":"together-with","values":["db"]}]
given host b
given web runs on b
given these are never apart: db app
when 15 s pass
when host a is cut off
when 7 s pass
when host a is back
when 20 s pass
when host a is cut off
when 7 s pass
when host a is back
then db runs on a within 3 s
when 5 s pass
when an operator migrates web to a
then web runs on a within 5 s
then web runs on a for 20 s
then the node record of a has "probation":"Resyncing"
when the directory /d on a gets a copy as /d on b
when a client sets data_nodes of db to ["a","b"]
then app runs on b within 5 s
then db runs on b
then side runs on b within 5 s
then the node record of a has "probation":"Recovering" within 2 s
then web runs on a for 20 s

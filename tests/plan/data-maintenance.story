# Maintenance does not keep a service on a copy that is outdated.
given host a
given host b
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
when the directory /d on a gets a copy as /d on b
when a client sets data_nodes of db to ["a","b"]
when a client sets maintenance of db to true
when db crashes
then db runs nowhere for 20 s
when a client sets data_nodes of db to ["b"]
then db runs on b within 10 s

# Local data that no node is listed for needs --current, and its stamp is still checked.
given host a
given host b
when the directory /d on a is filled
given db runs on a data {"path":"/d","replicated":true}
when an operator stops db
when 5 s pass
when a client sets data_nodes of db to []
when a client sets data of db to {"path":"/d"}
when an operator starts db
then db says no node has a current copy of its data within 3 s
then db says blixard svc data db --current NODE
then db says otherwise restore the data first, and use --accept NODE
when a client sets data_nodes of db to ["a"]
then db runs on a within 3 s

# The backup says that a service has no data. That was changed later, so it does not count.
given host a
given host b
given db runs on a data {"none":true}
given web runs on a data {"none":true}
when a backup is saved
when an operator stops db
then db is Stopped within 3 s
when the directory /d on b is filled
when the record of db says data {"path":"/d"} data_accepted b
when an operator starts db
then db runs on b within 3 s

when the cluster is restored
when host a boots
when host b boots
when host a joins again
when host b joins again
when a client deletes /:config/recovered.fence
then web is Running within 5 s
then db says b has run it with data in /d within 3 s
then db says blixard svc start db --node NODE
then db runs nowhere for 10 s
when a client sets prefer of db to a
then db runs on a within 3 s

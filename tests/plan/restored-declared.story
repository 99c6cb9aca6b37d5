# The backup lacks the declaration of a service's data, and the host that had the data is lost. Its
# successor has the empty database of a package, which must not pass for a first start.
given host a
given db runs on a
when the cluster is restored
when host a boots
when the directory /d on a is filled
when host a joins again
when the record of db says data {"path":"/d"} prefer a
when an operator confirms that the former hosts are off
then the recovery is over within 15 s
then db runs nowhere for 10 s
then db says blixard svc data db --accept NODE
when a client sets data_accepted of db to a
then db runs on a within 3 s

# After the backup, one service gets its data declared, and another gets other shared data.
given host a
given host b
given db runs on a
given web runs on a
given mail is defined data {"path":"/s","shared":true} prefer a
given log is defined data {"path":"/l","shared":true}
when the directory /s on server is filled
when the directory /l on server is filled
when an operator starts mail
when an operator starts log
then mail runs on a within 3 s
then log is Running within 3 s
when a backup is saved
when an operator stops db
when an operator stops mail
then db is Stopped within 3 s
then mail is Stopped within 3 s
when the directory /d on b is filled
when the directory /s on b is filled
when the record of db says data {"path":"/d"} data_accepted b
when a client sets data_accepted of mail to b
when an operator starts db
when an operator starts mail
then db runs on b within 3 s
then mail runs on b within 3 s

# The end of the wait does not end that for the report of a member.
when the cluster is restored
when host a boots
when host b boots
when host a joins again
when host b joins again
when host b is cut off
when a client deletes /:config/recovered.fence
then db runs nowhere for 5 s
then db says waits for b to report its data
when host b is back

# Only these two wait. The backup's stamp is still in the directory that a finds.
then web is Running within 5 s
then log is Running within 5 s
then db says b has run it with data in /d
then mail says blixard svc data mail --accept b
when the member of b restarts
then db runs nowhere for 10 s
then mail runs nowhere
when the record of db says data {"path":"/d"}
then db says blixard svc data db --accept b within 2 s
when a client sets data_accepted of db to b
when a client sets data_accepted of mail to b
then db runs on b within 3 s
then mail runs on b within 3 s
then no look has decoded more than 4 reports

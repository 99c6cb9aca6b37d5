# A host is removed before it has stamped the files of its services, and another one joins under its
# name. An empty directory there would pass the check.
given host a
given host b
given db is defined data {"path":"/d"} prefer a
given web runs on a
when an operator starts db
then db runs on a within 3 s
when the storage of a is hung
when the record of web says data {"path":"/w"}
when 3 s pass
then the directory /d on a has the serial 0
then the directory /w on a has the serial 0
when host a is cut off
when host a is removed from the cluster
then host a has no record within 60 s
when the directory /d on a is removed
when the storage of a is sound
when host a is back
when host a joins again
then db runs nowhere for 30 s
then web runs nowhere
then db says no node has a current copy of its data
then web says no node has a current copy of its data

# An operator has restored the data.
when the directory /d on a is filled
when a client sets data_accepted of db to a
then db runs on a within 5 s
when a client sets data_accepted of web to b
then web runs on b within 5 s

# Before the first stamp, the hosts' reports decide where a service starts.
given host a cpu 8000
given host b cpu 2000
given host c cpu 2000

# No host has files: any node will do.
given new is to run cpu 100 data {"path":"/new"}
then new runs on a within 3 s

# One host has files: the start goes there, although another has more room.
when the directory /one on c is filled
given one is to run cpu 100 data {"path":"/one"}
then one runs on c within 3 s

# Two have files: the operator must choose.
when the directory /two on a is filled
when the directory /two on b is filled
given two is to run data {"path":"/two"}
then two says /two has files without a stamp on a, b; within 3 s
then two says "blixard svc data two", then add --accept NODE
then two runs nowhere for 20 s
when the node record of b says lease 0
then two runs nowhere for 5 s
when the node record of b says lease 60000
when a client sets data_accepted of two to b
then two runs on b within 3 s

# The service was removed, and is defined again. Only the last host has its data.
when the directory /one on c gets a snapshot as /again on c
when the directory /again on a is filled
when the directory /again on b is filled
given again is to run data {"path":"/again"}
then again says /again has stamped data on c; files without a stamp on a, b; within 3 s

# Files on a node that the service must not have are not its own.
when the directory /far on a is filled
when the directory /far on b is filled
given far is to run data {"path":"/far"} constraints [{"kind":"not-node","values":["a"]}]
then far runs on b within 3 s

# A misspelt node has no data to wait for.
given typo is to run data {"path":"/typo"} constraints [{"kind":"node","values":["bb"]}]
then typo says it must run on bb, which is no node of this cluster; correct that name within 3 s
when a client sets constraints of typo to [{"kind":"node","values":["b"]}]
then typo runs on b within 3 s

# A colocation waits for the reports, and follows the data.
when the directory /shop on c is filled
given web is to run cpu 100 colocation "shop" command ["/web"]
then web runs on a within 3 s
when an operator stops web
then web is Stopped within 2 s
given db is to run cpu 100 colocation "shop" data {"path":"/shop"}
when an operator starts web
then db runs on c within 3 s
then web runs on c within 3 s

# A host whose list lacks the line "data" cannot look, and may be the one with the data.
when the directory /listed on b is filled
when the storage of b is hung
given listed is forbidden on b
given listed is to run data {"path":"/listed"}
then listed says b cannot look into /listed within 35 s
then listed runs nowhere for 20 s
when the storage of b is sound

# A host that is down may be the one with the data.
when the directory /late on b is filled
when host b is cut off
when 40 s pass
given late is to run command ["/late"] data {"path":"/late"}
then late says b does not answer, and may have data in /late within 3 s
then late runs nowhere for 20 s
when host b is back
then late runs on b within 10 s

# Until its next start, moved data is flagged on both hosts. A package's files must not win then.
when an operator migrates one with its data to a
then the directory /one on c is sent within 15 s
when the directory /one on c gets a snapshot as /moved on c
when the directory /moved on b is filled
given moved is to run data {"path":"/moved"}
then moved says /moved has a copy from a move on c; files without a stamp on b; within 3 s
then moved runs nowhere for 20 s

# The host on which the leader has found the files is removed before the start.
when the directory /big on c is filled
given big is to run cpu 3000 data {"path":"/big"}
then big runs nowhere for 3 s
when host c is removed from the cluster
when 30 s pass
then big says its data is on c, which is no

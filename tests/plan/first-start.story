# A package has started the unit on each host. Defining the service disturbs none of them.
given host a cpu 64000
given host b cpu 2000
given host c cpu 2000
given the unit of db was started by hand on b
given the unit of db was started by hand on c
given db is defined cpu 1
then db says its unit runs on b within 2 s
then db has a copy on b for 3 s

# The start stops them, and waits for the copy that is slow to stop.
given db does not stop on c
when an operator starts db
then db says the first start waits for c to gate the unit: the unit is still active within 3 s
then db runs nowhere but on c for 10 s
when db is repaired on c
then db runs on a within 3 s
then db has no explanation
then host c reports no unit within 1 s

# An inactive unit is not enough: a boot or a timer could start it until its gate is loaded.
given the gate of web is not loaded on b
given web is to run cpu 1
then web says waits for b to confirm that the unit does not run there within 3 s
then web runs nowhere for 10 s
when web is repaired on b
then web runs on a within 2 s

# A host that is cut off may run the unit, however long it is away.
given the unit of queue was started by hand on c
when host c is cut off
given queue is to run cpu 1
then queue says waits for c to gate the unit: the node does not answer within 40 s
then queue runs nowhere but on c for 60 s
when host c is back
then queue runs on a within 5 s

# A command line runs only where the cluster starts it, and a shared service may run anywhere.
when host c is cut off
given job is to run cpu 1 command ["/bin/job"]
given cache is to run cpu 1 shared true
then job runs on a within 2 s
then cache runs on a within 2 s

# An operator may stop the wait, or force the start.
given mail is to run cpu 1
then mail says waits for c within 40 s
when an operator stops mail
then mail has no explanation within 2 s
when an operator starts mail
then mail says waits for c within 3 s
when an operator forces the start of mail
then mail runs on a within 2 s

# Later starts and failovers wait for no node.
when an operator stops db
then db runs nowhere within 2 s
when an operator starts db
then db runs on a within 2 s
when host a is cut off
then db runs on b within 40 s

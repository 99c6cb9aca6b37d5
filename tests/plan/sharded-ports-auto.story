# A member restarts, and the record of a unit that runs is not confirmed. The host gives out no port
# until it knows the records of all groups.
given services are sharded
given host a
given hosts assign 4 ports
when the records of this moment are kept
given one runs on a ports {"http":"auto"} command ["/one"]
given two runs on a ports {"http":"auto"} command ["/two"]
given three runs on a ports {"http":"auto"} command ["/three"]
then all records have the ports of their processes
when the member of a restarts with the kept records
given four is to run ports {"http":"auto"} command ["/four"]
then four runs nowhere for 5 s
when the replicas on a catch up
then four runs on a within 10 s
then all records have the ports of their processes

# A service also remembers the node that it had to leave while it waits for a place, unless an
# operator stops it meanwhile.
given host a
given db runs on a
when an operator drains a within 1 s
then db says No suitable nodes available within 10 s
given host b
then db runs on b within 5 s
then db came from a

when an operator drains b within 1 s
then db says No suitable nodes available within 10 s
when an operator stops db
then db has no explanation within 2 s
given host c
when an operator starts db
then db runs on c within 5 s
then db came from nowhere

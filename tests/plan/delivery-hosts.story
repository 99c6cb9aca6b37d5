# A host that the constraints rule out fetches nothing, until it could get the service.
given host a labels {"zone":"east"}
given host b
given db runs on a program @1 command ["./run"] constraints [{"kind":"label-in","key":"zone","values":["east"]}]
then host b stores nothing for 2 s
then the report of b has "state":"Unneeded"
when the node record of b says labels {"zone":"east"}
then host b stores @1 within 2 s

# A new host fetches by itself, and a member that restarts has nothing to say.
given host c labels {"zone":"east"}
then the report of c has "state":"Present" within 2 s
when the member of c restarts
then nothing is written for 5 s
when the member of a restarts
then db is ready for 5 s
then db was started 1 times

# A host that has lost a program fetches it again. What runs there runs on.
when downloads of @1 on a fail
when host a loses the delivered program @1
then db is ready for 10 s
then db was started 1 times
then the report of a has "state":"Failed","service":"db"

# If that instance ends, another host has the service.
when db crashes
then db runs on b within 8 s

# That also holds while the owner's download goes on.
when downloads of @1 on b stall
when host b loses the delivered program @1
when db crashes
then db runs on c within 8 s

# Without another host the service waits where it is.
when downloads of @1 on c stall
when host c loses the delivered program @1
when db crashes
then db runs nowhere for 10 s
when downloads of @1 on c work
then db runs on c within 30 s

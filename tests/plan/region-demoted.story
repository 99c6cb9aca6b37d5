# A demoted cluster stops all that it runs, long before a lease ends.
given host a
given host b
given db runs on a
given web runs on b shared true
given the VM guest runs on b
when the cluster is demoted
then the cluster is not halted
then db runs nowhere within 1 s
then web runs nowhere within 1 s
then guest runs nowhere within 1 s
then the cluster is halted within 1 s
when the member of a restarts
then the cluster is not halted
then the cluster is halted within 2 s
then db runs nowhere for 20 s

# No other cluster has run them, so they start again at once.
when the cluster is promoted
then db is Running within 3 s
then web is Running within 3 s
then the recovery is over
when 3 s pass

# A unit that does not stop keeps its host from reporting, like a host that is cut off. Then the
# lease counts: (5 s + 2 x 5 s to stop) x 5/4 + 1 s = 19.75 s.
given stuck runs on a
given stuck does not stop on a
when the cluster is demoted
then the cluster is not halted for 3 s
when stuck is repaired on a
then the cluster is halted within 16 s
when the cluster is promoted
when 5 s pass
when host b is cut off
when the cluster is demoted
then the cluster is not halted for 19 s
then the cluster is halted within 1 s

# A migration that no leader will finish frees the room on its target.
when host b is back
when the cluster is promoted
given slow runs on a
given slow does not stop on a
when an operator migrates slow to b
then slow has a reservation within 3 s
when the cluster is demoted
when the cluster is promoted by force
then slow has no reservation

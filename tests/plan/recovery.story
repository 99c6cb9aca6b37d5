# The cluster was recovered from a backup. A host of the old one may still run any service until
# the longest lease has ended: (60 s + 2 x 5 s to stop) x 5/4 + 1 s = 88.5 s.
given the cluster was recovered
given host a
given host b
given db is to run
given web is to run shared true
then web runs on a within 3 s
then db runs nowhere for 84 s
then db runs on b within 6 s
then the recovery is over within 2 s

# A host joins a restored cluster while its old lease is still valid. The new lease must not keep
# the guard from ending the old cluster's unit, because the wait counts only time.
given host a
given host b
given db runs on a
given db does not stop on a
given slow runs on b stop_timeout 60000
when the cluster is restored
when host a joins again
when host b joins again
then db runs nowhere within 2 s
when an operator drains a
then db runs on b within 90 s

# The wait lasts longer for another service. The hold of the new cluster survives a restart.
when the member of b restarts
then db runs on b for 5 s
then db was started 2 times
then the recovery is over within 200 s

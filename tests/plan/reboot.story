# A host that is back before the failover starts its services again. None of them has failed.
given host a
given web runs on a
given cache runs on a shared true
given the VM guest runs on a
when host a boots
then web runs nowhere
then web runs on a within 1 s
then cache runs on a within 1 s
then guest runs on a within 1 s
then web has failed 0 times
then cache has failed 0 times
then guest has failed 0 times

# Neither has a service that the end of the lease stopped.
when host a is cut off
then web runs nowhere within 6 s
when 1 s pass
when host a is back
then web runs on a within 2 s
then web has failed 0 times

# A crash counts, also while the member is down.
when web crashes
when the member of a restarts
then web has failed 1 times within 2 s

# A host gets a lease again after its service has failed over. Its replica of the service's group
# still names it as the owner. The epoch in its node's record keeps it from starting a second copy.
given services are sharded
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a
when the replicas on a lag
when host a is cut off
then web runs nowhere within 6 s
then web runs nowhere for 13 s
then web runs on b within 3 s
when host a is back
then host a is Healthy within 2 s
then the gate of a refuses web for 10 s
then web runs on b
when the replicas on a catch up
then web runs on b for 2 s

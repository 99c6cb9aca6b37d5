# A host reaches the leader of group 0, but not that of its service's group. Its report holds until
# the service ends. The host keeps its lease and the service, but cannot attest the report any more.
given the setting groups.replicas is 1
given services are sharded
given web runs on n2 as {}
when n3 becomes the leader
when the link between n1 and n2 is cut
when 5000 ms pass
then n3 calls web Ready for 1 s
when web crashes on n2
then web is not ready: n2 lags in group 1 within 2 s
then n3 calls web Unconfirmed
when the links are mended
then web is ready on n2 within 8 s

# The same for the leader of group 0. Only n3 can tell it that the service's group has a leader.
given the setting groups.replicas is 1
given services are sharded
given web runs on n2 as {}
when n2 becomes the leader
when the link between n1 and n2 is cut
when 3000 ms pass
then n3 calls web Ready
when web crashes on n2
then n3 calls web Unconfirmed within 2 s
then n3 calls web Unconfirmed for 1 s
when the links are mended
then web is ready on n2 within 8 s

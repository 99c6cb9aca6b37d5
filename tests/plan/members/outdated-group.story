# A group loses its quorum, and group 0 keeps its own. The last report is then no evidence.
given the setting groups.replicas is 2
given services are sharded
given web runs on n3 as {}
when the member of n1 is killed
then n2 calls web Ready
then n2 calls web Unconfirmed within 2 s
then n2 calls web Unconfirmed for 1 s
when the member of n1 restarts
then n2 calls web Ready within 8 s

# Neither a change of the leader nor a restart of a member puts a service in doubt.
given services are sharded
given web runs on n1 as {}
when n3 becomes the leader
then n2 calls web Ready for 1 s
when the member of n3 stops
then n2 calls web Ready for 2 s
when the member of n3 restarts
when 2000 ms pass
when the member of n1 stops
when the member of n1 restarts
then n2 calls web Ready for 4 s

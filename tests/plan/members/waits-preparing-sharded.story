# The leader of a shard group goes on with the wait for the target of a migration, although it has
# restarted and does not lead the system group. The wait lasts 60 s.
given services are sharded
given web runs on n2 as {}
when the member of n3 is killed
when 2500 ms pass
when the two groups get different leaders
when an operator migrates web to n3
when the member of n3 restarts
when the replicas on n3 lag
then the migration goes on for 40 s
when the member of n1 is killed
when the member of n2 is killed
when the member of n1 restarts
when the member of n2 restarts
when 4000 ms pass
when the two groups get different leaders
then the migration goes on for 15 s
then the migration has ended within 15 s

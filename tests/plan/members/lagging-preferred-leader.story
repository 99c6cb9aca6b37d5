# A leader that lags in a group with services hands over. Its zone does not get leadership back until
# it has caught up.
given the setting groups.replicas is 1
given services are sharded
given web runs on n2 as {}
given n2 is in the zone east
given the setting leader.stable_after is 1s
given the setting leader.prefer is east
then n2 leads within 10 s
when the replicas on n2 lag
when an operator changes web by {"cpu":100}
then n1 leads within 8 s
then n1 leads for 20 s
when the replicas on n2 catch up
then n2 leads within 10 s

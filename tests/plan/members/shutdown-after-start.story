# A member that has just started does not know its sharded services yet. If its host shuts down, it
# waits for their records and hands them over, so that no failover is needed.
given services are sharded
given web runs on n2 as {}
when the replicas on n2 lag
when an operator changes web by {"cpu":100}
when the member of n2 restarts
when 500 ms pass
when host n2 shuts down
when 500 ms pass
then web runs nowhere
when the replicas on n2 catch up
then web is ready on another host than n2 within 3 s

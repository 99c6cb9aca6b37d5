# The leader of group 0 decides deployments and drains from its own replicas. So it hands over to the
# leader of a group with services in which it stays behind.
given the setting groups.replicas is 1
given services are sharded
given web runs on n3 as {}
when n2 becomes the leader
when the replicas on n2 lag
when an operator changes web by {"cpu":100}
then n1 leads within 8 s
then n1 leads for 10 s

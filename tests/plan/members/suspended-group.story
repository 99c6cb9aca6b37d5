# The replica of a shard group ages during a suspension too, also if group 0 is current again.
given the setting groups.replicas is 2
given services are sharded
given web runs on n3 as {}
when host n2 is suspended for 6000 ms
when the member of n1 is killed
when 6010 ms pass
then n2 calls web Unconfirmed for 1 s

# Before leases belong to a boot, a clone waits if its log lacks an entry of the original.
given the members support version 5
given the setting health.failed_after is 2m
given web runs on n3 as {}
given web stops slowly on n3
when n1 becomes the leader
when the disk of n3 is cloned to the other machine
when an operator changes web by {"cpu":100}
when 3000 ms pass
when the other machine takes the place of n3
then web runs on the other machine for 15 s
then web is ready on n3 within 15 s
then the cluster version is 5

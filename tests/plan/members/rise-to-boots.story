# The cluster version rises while a lease is held, and nothing restarts. From then on a clone waits,
# although its log lacks nothing.
given the members support version 5
given the setting health.failed_after is 2m
given web runs on n3 as {}
given web stops slowly on n3
when the member of n3 is upgraded to version 6
when 2000 ms pass
when the member of n2 is upgraded to version 6
when 2000 ms pass
then the cluster version is 5
when the member of n1 is upgraded to version 6
then the cluster version is 6 within 5 s
then web has its first process for 15 s
when n1 becomes the leader
when the disk of n3 is cloned to the other machine
when the other machine takes the place of n3
then web runs on the other machine for 15 s
then web is ready on n3 within 15 s

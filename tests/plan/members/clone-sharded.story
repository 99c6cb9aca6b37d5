# With sharded services too, a clone waits for the stop timeout of what its original may run.
given the setting health.failed_after is 2m
given services are sharded
given web runs on n3 as {"stop_timeout":10000}
given web stops slowly on n3
when n1 becomes the leader
when the disk of n3 is cloned to the other machine
when the other machine takes the place of n3
then web runs on the other machine for 25 s
then web is ready on n3 within 18 s

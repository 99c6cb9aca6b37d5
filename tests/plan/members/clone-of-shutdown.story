# Both copies of a disk say that the last boot has ended. Only the first one to boot has the lease
# at once.
given the setting health.failed_after is 2m
given web runs on n3 as {"constraints":[{"kind":"not-node","values":["n1","n2"]}]}
when host n3 shuts down
then the member of n3 has ended within 3 s
when the disk of n3 is cloned to the other machine
when host n3 boots
then web is ready on n3 within 2 s
given web stops slowly on n3
when the other machine takes the place of n3
then web runs on the other machine for 15 s
then web is ready on n3 within 15 s

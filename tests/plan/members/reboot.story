# Neither a restart of the member nor a clean reboot waits for a fence.
given web runs on n3 as {"constraints":[{"kind":"not-node","values":["n1","n2"]}]}
when the member of n3 restarts
then web has its first process for 15 s
when host n3 shuts down
then the member of n3 has ended within 3 s
when host n3 boots
then web is ready on n3 within 2 s
when host n3 shuts down
then the member of n3 has ended within 3 s
when host n3 boots
then web is ready on n3 within 2 s

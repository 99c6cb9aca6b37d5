# The stop of a member ends the boot if the host runs no exclusive unit.
given the setting health.failed_after is 2m
given web runs on n3 as {"constraints":[{"kind":"not-node","values":["n1","n2"]}]}
when an operator stops web
then web runs nowhere within 2 s
when 1000 ms pass
when the member of n3 stops
when host n3 boots
when 1000 ms pass
when an operator starts web
then web is ready on n3 within 2 s
# A unit that runs keeps the boot: it survives a restart of the member, and a clone waits for it.
when the member of n3 stops
when the member of n3 restarts
then web has a process on n3 for 15 s
given web stops slowly on n3
when the member of n3 stops
when the disk of n3 is cloned to the other machine
when the other machine takes the place of n3
then web runs on the other machine for 15 s
then web is ready on n3 within 15 s

# A running service gains a port that is "auto". It runs on as it is, and the port gets its number
# at the next start.
given host a
given hosts assign 2 ports
when other programs have the ports 20001
given web runs on a ports {"http":"auto"} command ["/web"] check {"command":["/probe"],"every":500}
given cache runs on a shared true command ["/cache"]
then web listens at 20000 on a within 2 s
when other programs have the ports none
when a client sets ports of web to {"http":0,"metrics":0}
when a client sets ports of cache to {"main":0}
then web needs a restart within 1 s
then cache needs a restart within 1 s
then web is ready for 10 s
when the member of a restarts
when 15 s pass
then web is ready for 5 s
then web was started 1 times
then cache was started 1 times
then the record of web has "assigned_ports":{"http":20000}
when a client sets restart of web to 1
then the record of web has "assigned_ports":{"http":20000,"metrics":20001} within 5 s
then web needs no restart within 5 s
then web was started 2 times

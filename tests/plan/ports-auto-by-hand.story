# A service arrives with a number that another service has, and its unit runs already. The driver
# restarts such a unit with the number in the record, so that must be a free one.
given host a
given host b
given hosts assign 2 ports
when other programs have the ports 20001
given db runs on a ports {"sql":"auto"} command ["/db"]
given web runs on b shared true ports {"http":"auto"}
then db listens at 20000 on a within 2 s
then web listens at 20000 on b within 2 s
when other programs have the ports none
given the unit of web was started by hand on a
when an operator migrates web to a
then web runs on a within 10 s
then the record of web has "assigned_ports":{"http":20001} within 2 s
then db listens at 20000 on a

# A shared service returns to a host that still runs it with another port, and whose member has
# restarted. That process must not pass for the one that the record describes.
given host a
given hosts assign 2 ports
when other programs have the ports 20001
given web runs on a shared true ports {"http":"auto"} command ["/web"]
then web listens at 20000 on a within 2 s
given host b
when other programs have the ports 20000
when host a is cut off
then web listens at 20001 on b within 60 s
when other programs have the ports none
given web does not stop on a
when the member of a restarts
when host a is back
when 10 s pass
when an operator migrates web to a
when 1 s pass
when web is repaired on a
then web runs on a within 30 s
then all records have the ports of their processes within 10 s

# A record that gets other numbers while the unit runs is corrected.
given db runs on b ports {"sql":"auto"} command ["/db"]
when the record of db says assigned_ports {"sql":25000}
then all records have the ports of their processes within 2 s
then db was started 1 times

# A restarted member cannot tell which of two records has had a number on this host. The unit of db has
# it in its variables, and somebody may start that unit before the member does. So web must not get it.
given host a
given host b
given hosts assign 3 ports
when other programs have the ports 20001 20002
given base runs on a check {"command":["/probe"],"every":1000,"ready_only":true}
given db runs on a ports {"sql":"auto"} command ["/db"] after ["base"]
given web runs on b ports {"http":"auto"} command ["/web"] after ["base"]
then db listens at 20000 on a within 5 s
then web listens at 20000 on b within 5 s
when other programs have the ports none
when base fails its check on a
then base is not ready within 10 s
when db crashes
when host b is cut off
then the record of web has "owner":"a" within 90 s
when the member of a restarts
when 5 s pass
when base is repaired on a
then db listens at 20001 on a within 30 s
then web listens at 20002 on a within 5 s

# A host assigns a port before the start. The service keeps it for as long as it is free.
given host a
given hosts assign 2 ports
when other programs have the ports 20000
given web runs on a ports {"http":"auto"} command ["/web","-p${BLIXARD_PORT_HTTP}","${HOME}"]
then web listens at 20001 on a within 2 s
then web has the arguments -p20001,${HOME} on a
then web needs no restart
when other programs have the ports none
when 2 s pass
then nothing is written for 5 s
when web crashes
then web was started 2 times within 5 s
then web listens at 20001 on a
when the member of a restarts
then web listens at 20001 on a for 10 s
then web was started 2 times
when an operator stops web
then web runs nowhere within 2 s
when an operator starts web
then web listens at 20001 on a within 3 s
when host a boots
then web listens at 20001 on a within 30 s
when 5 s pass

# Another program takes the port while the service is down.
when other programs have the ports 20001
when web crashes
then web listens at 20000 on a within 10 s
when other programs have the ports none

# A migration keeps the number, unless a service of the target has it.
then web is Running within 10 s
given host b
when an operator migrates web to b
then web listens at 20000 on b within 10 s
when other programs have the ports 20001
given db runs on a ports {"sql":"auto"} command ["/db"] check {"command":["/probe"],"every":500,"restart_after":500}
then db listens at 20000 on a within 3 s
when other programs have the ports none
when an operator migrates web to a
then web listens at 20001 on a within 10 s
then db listens at 20000 on a

# A restart after a failed check keeps the port. A service that ends gets away from its taker.
when an operator stops web
then web runs nowhere within 2 s
when other programs have the ports 20000
when db hangs on a
then db was started 2 times within 10 s
then db is ready within 5 s
then db has failed 1 times
then db listens at 20000 on a
when db crashes
then db listens at 20001 on a within 10 s

# Without a free number the start fails, and says why.
given late is to run ports {"http":"auto"} command ["/late"] constraints [{"kind":"node","values":["a"]}]
then late says no free number for the port http within 5 s
when other programs have the ports none
then late listens at 20000 on a within 10 s

# As with a fixed port, the restart after a failed check does not wait for "after".
when an operator stops db
then db runs nowhere within 5 s
given api runs on a ports {"http":"auto"} command ["/api"] after ["late"] check {"command":["/probe"],"every":500,"restart_after":500}
then api is ready within 10 s
when an operator stops late
then late runs nowhere within 5 s
when api hangs on a
then api was started 2 times within 10 s

# A new variable waits for a restart, also for an installed unit that had none.
given host a
given host b
given host c
given web runs on b
when a client sets env of web to {"PORT":"80"}
then web needs a restart within 1 s
when a client sets restart of web to 1
then web needs no restart within 2 s

# So does a limit, but not a reservation that nothing enforces.
when a client sets memory of web to 100
then web needs no restart for 1 s
when a client sets enforce of web to ["memory"]
then web needs a restart
when a client sets restart of web to 2
then web needs no restart within 2 s

# A file counts by its content. The record keeps that across a restart of the member.
when a client puts one at /:files/conf
when a client sets files of web to {"conf":"/:files/conf"}
when a client sets restart of web to 3
then web needs no restart within 2 s
when a client puts one at /:files/conf
then web needs no restart for 1 s
when the member of b restarts
when a client puts two at /:files/conf
then web needs a restart within 2 s
when the member of b restarts
then web needs a restart for 3 s
when a client puts one at /:files/conf
then web needs no restart within 1 s

# A missing file is no reason to restart, and no node accepts the service without it.
when a client deletes /:files/conf
then web needs no restart for 1 s
when an operator migrates web to a
then web runs on b for 5 s
when a client puts three at /:files/conf
then web needs a restart within 1 s
when an operator migrates web to a
then web runs on a within 5 s
then web needs no restart for 2 s

# A missing file that comes ends the back-off. A changed one does not.
given web does not start on a
when a client deletes /:files/conf
when web crashes on a
then web has failed 6 times within 60 s
when a client puts four at /:files/conf
then web has failed 7 times within 1 s
when web is repaired on a
when a client puts five at /:files/conf
then web runs nowhere for 5 s

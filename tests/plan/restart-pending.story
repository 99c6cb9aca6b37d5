# A service that was started before the cluster had version 4.
given the setting version is 3
given host a
given host b
given old runs on a command ["/v1"]
given the setting version is 4
then old needs no restart for 1 s
when a client sets command of old to ["/v2"]
then old needs a restart within 1 s

# A new command waits for a restart, also across a restart of the member.
given web runs on b command ["/v1"]
then web needs no restart
when a client sets command of web to ["/v2"]
then web needs a restart
when the member of b restarts
then web needs a restart for 3 s
then web runs on b as /v1 5000
when a client sets restart of web to 1
then web runs on b as /v2 5000 within 2 s
then web needs no restart within 1 s

# A change that is taken back needs none, and a crash applies a change.
when a client sets command of web to ["/v3"]
when a client sets command of web to ["/v2"]
then web needs no restart for 1 s
when a client sets command of web to ["/v3"]
when web crashes
then web runs on b as /v3 5000 within 10 s
then web needs no restart within 1 s

# A restart applies a new stop timeout, and the service stays on its node.
when a client sets memory of web to 3000
given big runs on b memory 900
when a client sets stop_timeout of web to 700
then web needs a restart for 1 s
when a client sets restart of web to 2
then web runs on b as /v3 700 within 10 s
then web needs no restart

given cache runs on b shared true command ["/v1"]
when a client sets stop_timeout of cache to 9000
then cache needs a restart
when a client sets restart of cache to 1
then cache runs on b as /v1 9000 within 2 s
then cache needs no restart

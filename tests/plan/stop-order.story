# systemd learns the order for a shutdown, also of services that run already.
given host a
given host b
given db runs on a
given mid runs on a after ["db"]
given app runs on a
given far runs on b after ["db"]
then mid stops before db on a within 1 s
when a client sets after of app to ["mid"]
then app stops before mid on a within 1 s
then far stops before nothing on b
when db crashes
then mid stops before nothing on a within 1 s
then mid stops before db on a within 5 s
then db is ready within 5 s

# A drain moves one after the other, although db comes before mid by its name.
given the calls for app wait on a
when an operator drains a
then mid runs on a for 5 s
then db runs on a
given the calls for mid wait on a
when app is repaired on a
then app runs on b within 2 s
then db runs on a for 5 s
when mid is repaired on a
then db runs on b within 5 s
then mid runs on b
then mid stops before nothing on a within 1 s
then mid stops before db on b within 1 s

# A dependent that cannot leave keeps nothing back.
when an operator undrains a
when a client sets constraints of far to [{"kind":"node","values":["b"]}]
when an operator drains b
then db runs on a within 10 s
then far runs on b

# An old blixard-agentd takes no order, but its successor gets it.
when an operator undrains b
when the agentd of a is old
given base runs on a
given top runs on a after ["base"]
then top stops before nothing on a for 5 s
when the agentd of a is new
then top stops before base on a within 31 s

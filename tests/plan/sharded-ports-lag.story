# The uses in the system group keep the leaders of two groups from giving away the same port.
given services are sharded
given host a
when the leaders lose sight of each other
given db is to run ports {"http":80}
given web is to run ports {"http":80}
then db runs on a within 2 s
then web runs nowhere for 5 s
then web says a has port 80 in use by db

# The use follows a change of the ports.
when a client sets ports of db to {"http":81}
then web runs on a within 3 s

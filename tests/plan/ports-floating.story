# A port at a floating address avoids the same port of others, but can share their node.
given host a memory 8000
given host b memory 1000
given web runs on a memory 100 ports {"http":80}
given one is to run memory 100 ports {"http":80} address "10.0.0.50/24"
then one runs on b within 3 s
given two is to run memory 100 ports {"http":80} address "10.0.0.51/24"
then two runs on a within 3 s
when an operator stops web
then web is Stopped within 2 s
when 2 s pass
given api is to run memory 100 ports {"http":80}
then api runs on a within 3 s

# The ports of a guest with an address are not those of its node.
given the VM guest runs on a ports {"http":80} networks [{"address":"10.0.0.60/24"}]
then the VM guest is Running within 5 s
given the VM plain is to run ports {"http":80} constraints [{"kind":"node","values":["a"]}]
then plain says a has port 80 in use by api within 5 s

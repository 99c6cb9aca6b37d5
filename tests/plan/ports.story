# A declared port is a resource of the node. Host a has the most free memory.
given host a memory 8000
given host b memory 1000
given shop runs on a memory 100 ports {"http":80}
given blog is to run memory 100 ports {"admin":81,"web":80}
then blog runs on b within 2 s
given wiki is to run ports {"http":80}
then wiki says a has port 80 in use by shop within 2 s
then wiki runs nowhere for 5 s
then nothing is written for 5 s
when an operator migrates blog to a
then the migration of blog failed: has port 80 in use by shop within 3 s
when an operator stops shop
then wiki runs on a within 3 s

# A drain and a failover wait for a node that has the port free.
then a failover of b would give blog:nowhere
when an operator drains b
then blog runs on b for 5 s
given host c memory 500
then blog runs on c within 5 s
when 3 s pass
when an operator undrains b
then a failover of c would give blog:b
when host c is cut off
then blog runs on b within 60 s

# A migration keeps the port on its target while the service stops at the source.
when host c is back
given host d
given wiki does not stop on a
when an operator migrates wiki to d
then wiki has a reservation within 2 s
given late is to run ports {"http":80} constraints [{"kind":"node","values":["d"]}]
then late says d has port 80 in use by wiki within 2 s

# A node must have the ports of all services of a colocation free.
given host a memory 8000
given host b memory 1000
given other runs on a ports {"http":80}
given app is defined colocation shop memory 100 ports {"http":80}
given db is to run colocation shop memory 100 ports {"pg":5432}
then db runs on b within 3 s
when an operator starts app
then app runs on b within 3 s
when an operator migrates db to a
then the migration of db failed: has port 80 in use by other within 3 s

# Two of its services cannot have one port.
given one is to run colocation pair ports {"http":81}
given two is to run colocation pair ports {"web":81}
then two says one and two both declare port 81 within 3 s
then two runs nowhere for 3 s

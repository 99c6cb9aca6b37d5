# A node must fit all services of a colocation.
given host a memory 1000
given host b memory 600
given big runs on a memory 500
given db is to run colocation shop memory 400
given app is to run colocation shop memory 400 after ["db"]
given these are never apart: db app
then db says for the colocation shop as a whole: a has 500 MiB of memory left, 800 needed within 3 s
then app says a has 500 MiB of memory left, 800 needed within 1 s
then nothing is written for 5 s
when an operator stops big
then app runs on a within 3 s
then the steps were +db@a +app@a
then db has no explanation
then nothing is written for 5 s

# A service that starts later joins the others, and moves none of them.
given cache is to run colocation shop memory 300
then cache says its colocation is on a, but a has 200 MiB of memory left, 300 needed within 3 s
given host c memory 2000
then cache runs nowhere for 5 s
when an operator migrates db to c
then cache runs on c within 5 s
then app runs on c
given late is to run colocation shop prefer a
then late says its colocation is on c, but it was started on another node within 3 s
when a client sets prefer of late to c
then late runs on c within 2 s

# The constraints of each service count. Those among themselves hold on any node.
given one is to run colocation pair constraints [{"kind":"together-with","values":["two"]}]
given two is to run colocation pair constraints [{"kind":"node","values":["b"]}]
then one runs on b within 3 s
then two runs on b within 1 s
given cat is to run colocation pets constraints [{"kind":"apart-from","values":["dog"]}]
given dog is to run colocation pets
then dog says runs a workload to keep apart from: dog (for cat) within 3 s
when an operator stops cat
then dog is Running within 3 s

# A start leaves room for the services that are still stopped.
given second is defined colocation later constraints [{"kind":"node","values":["b"]}]
given first is to run colocation later
then first runs on b within 3 s

# Running services that become a colocation move to the one that starts first.
given store runs on b
given front runs on a after ["store"]
when a client sets colocation of store to joined
when a client sets colocation of front to joined
then front runs on b within 5 s
then store was started 1 times

# It has at most 8 services, and no job.
given s5 is defined colocation shop
given s6 is defined colocation shop
given s7 is defined colocation shop
when a client puts {"colocation":"shop"} at /:services/s8
when a client may not put {"colocation":"shop"} at /:services/s9
when a client is refused {"colocation":"a/b"} at /:services/s9
when a client is refused {"colocation":"x","job_state":"Idle"} at /:services/s9

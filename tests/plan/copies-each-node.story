# A copy on each node that fits, also on nodes that come later.
given host a labels {"edge":"yes"}
given host b labels {"edge":"yes"}
given host tainted taints ["gpu"]
when an operator deploys web with copies each-node
then the copies of web are a:web.service b:web.service within 2 s
given host c
then the copies of web are a:web.service b:web.service c:web.service within 2 s
then version 1 of web is Complete within 4 s

when an operator drains b
then the copies of web are a:web.service c:web.service within 5 s
when an operator undrains b
then the copies of web are a:web.service b:web.service c:web.service within 3 s
when host a shuts down
then web has 2 records within 5 s
when host a boots
then the copies of web are a:web.service b:web.service c:web.service within 3 s

# A version that fits nowhere stops no copy.
when 3 s pass
when an operator deploys web with memory 9000
then web waits for Capacity within 2 s
then the copies of web are a:web.service b:web.service c:web.service for 15 s
then version 2 of web is Failed within 8 s
then version 3 of web is Complete within 2 s

when an operator deploys web with constraints [{"kind":"label-exists","key":"edge"}]
then version 4 of web is Complete within 20 s
then the copies of web are a:web.service b:web.service
then nothing is written for 12 s

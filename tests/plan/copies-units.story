# Each copy of a template unit is an instance of it. Any other unit runs at most once on a node.
given host a
given host b
given host c
when an operator deploys app with copies 4 unit app@.service
then the copies of app are a:app@1.service a:app@4.service b:app@2.service c:app@3.service within 2 s

given web is not installed on c
when an operator deploys web with copies 3
then the copies of web are a:web.service b:web.service within 2 s
then web waits for Capacity within 5 s
then version 1 of web is Complete within 5 s
when 3 s pass
then nothing is written for 12 s
when web is repaired on c
then the copies of web are a:web.service b:web.service c:web.service within 8 s
then web waits for Nothing within 2 s

# A unit that no host has costs one copy, for a moment.
given webb is not installed on a
given webb is not installed on b
given webb is not installed on c
when 3 s pass
when an operator deploys web with unit webb.service
then version 2 of web is Failed within 6 s
then version 3 of web is Complete within 8 s
then the copies of web are a:web.service b:web.service c:web.service
then web has 3 records within 2 s

# Without a revert, the node gets its old copy back.
when an operator deploys web with unit webb.service revert false
then version 4 of web is Failed within 6 s
then the copies of web are a:web.service b:web.service c:web.service within 8 s
then version 4 of web is Failed for 10 s

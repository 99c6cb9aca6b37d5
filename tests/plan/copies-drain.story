# A drain starts the replacement of a copy before it stops the copy.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1
then version 1 of app is Complete within 5 s
when an operator drains a
then the copies of app are a:/v1 b:/v1 c:/v1 within 1 s
then the copies of app are a:/v1 b:/v1 c:/v1 for 2 s
then the copies of app are b:/v1 c:/v1 within 4 s
when an operator undrains a

# Without another node, copies stop only down to the minimum. A deadline overrides it.
when an operator deploys web with copies 3
then version 1 of web is Complete within 5 s
when an operator drains a
when an operator drains b within 20 s
then the copies of web are b:web.service c:web.service within 4 s
then web waits for Minimum within 2 s
then the copies of web are b:web.service c:web.service for 12 s
then the copies of web are c:web.service within 10 s
when an operator undrains a
when an operator undrains b
then the copies of web are a:web.service b:web.service c:web.service within 3 s

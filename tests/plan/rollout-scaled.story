# Scaling does not restart the deadline of a version that never gets ready.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1
then version 1 of app is Complete within 5 s
when an operator deploys app with program /hang
when 6 s pass
when an operator deploys app with copies 3
when 6 s pass
when an operator deploys app with copies 2
when 6 s pass
when an operator deploys app with copies 3
then version 2 of app is Pending
then version 2 of app is Failed within 5 s

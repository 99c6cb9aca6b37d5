# A version that crashes is reverted after its second node, and one that hangs at the deadline.
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1
then version 1 of app is Complete within 5 s
when an operator deploys app with program /crash
then version 2 of app is Failed within 12 s
then version 3 of app is Complete within 5 s
then the copies of app are a:/v1 b:/v1 c:/v1

when an operator deploys app with program /hang
then the copies of app are b:/v1 c:/v1 within 3 s
then version 4 of app is Pending for 15 s
when all leaders restart
then version 4 of app is Pending for 15 s
then version 4 of app is Failed within 8 s
then version 5 of app is Complete within 5 s

# Without a revert, the rollout stays where it has failed, until another version comes.
when an operator deploys app with program /crash revert false
then version 6 of app is Failed within 12 s
then the copies of app are b:/v1 c:/v1 for 30 s
when an operator deploys app with program /v7
then version 7 of app is Complete within 20 s
then the copies of app are a:/v7 b:/v7 c:/v7

# A first version has nothing to return to. The next one replaces all its copies at once.
when an operator deploys web with copies 3 program /crash
then version 1 of web is Failed within 6 s
when an operator deploys web with program /v2
then the copies of web are a:/v2 b:/v2 c:/v2 within 2 s

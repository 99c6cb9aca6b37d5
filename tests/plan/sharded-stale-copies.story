# The leader does not see that a copy has crashed. The copy's own group refuses the withdrawal.
given services are sharded
given host a
given host b
given host c
when an operator deploys app with copies 3 program /v1
then version 1 of app is Complete within 5 s
when the leaders lose sight of each other
given app.3 does not start on c
when app.3 crashes
then app.3 is Failed within 2 s
when an operator deploys app with program /v2
then the copies of app are a:/v1 b:/v1 for 10 s
when app.3 is repaired on c
when the leaders see each other again
then version 2 of app is Complete within 25 s

# Canaries wait for their promotion, without a deadline. Further copies get the old version.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 canaries 1
then version 1 of app is Complete within 5 s
when an operator deploys app with program /v2
then app waits for Promotion within 8 s
then the copies of app are a:/v2 b:/v1 for 30 s
when an operator deploys app with copies 3
then the copies of app are a:/v2 b:/v1 c:/v1 within 2 s
when an operator promotes app
then version 2 of app is Complete within 15 s
then the copies of app are a:/v2 b:/v2 c:/v2

# A canary that begins to crash while it waits is tried on another node. A second node reverts it.
when an operator deploys app with program /v3
then app waits for Promotion within 8 s
given app.1 does not start on a
when app.1 crashes
then the copies of app are b:/v2 b:/v3 c:/v2 within 8 s
then app waits for Promotion within 8 s
when app.1 is repaired on a
given app.4 does not start on b
when app.4 crashes
then version 3 of app is Failed within 8 s
when app.4 is repaired on b
then version 4 of app is Complete within 8 s
then the copies of app are a:/v2 b:/v2 c:/v2

when an operator deploys app with program /v5 auto_promote true
then version 5 of app is Complete within 20 s

# A copy that is not ready gives way first, so the canary of a superseded version may stay.
when an operator deploys web with copies 2 program /w1 canaries 1
then version 1 of web is Complete within 5 s
when an operator deploys web with program /w2
then web waits for Promotion within 8 s
given web.3 does not start on c
when an operator deploys web with copies 3
when 1 s pass
when an operator deploys web with program /w3
when web.3 is repaired on c
then web waits for Promotion within 10 s
then the copies of web are a:/w2 b:/w1 c:/w3 for 10 s
when an operator promotes web
then the copies of web are a:/w3 b:/w3 c:/w3 within 20 s

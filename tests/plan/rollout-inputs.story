# A changed file replaces the copies, once.
given host a
given host b
given host c
when a client puts one at /:files/conf
when an operator deploys app with copies 3 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 5 s
when a client puts two at /:files/conf
then the last version of app is 2 within 2 s
then version 2 of app is Complete within 20 s
when a client puts two at /:files/conf
then the last version of app is 2 for 15 s
then the copies of app are a:/v1 b:/v1 c:/v1
then app keeps one two

# A file that crashes the program is reverted, and is not tried again, also by another leader.
when a client puts crash at /:files/conf
then version 3 of app is Failed within 15 s
then version 4 of app is Complete within 10 s
when another member leads
then the copies of app are a:/v1 b:/v1 c:/v1 for 15 s
then the last version of app is 4
then nothing is written for 15 s

# A copy that crashes gets the file that worked, and so does the replacement of a lost one.
when app.2 crashes
then app.2 is Failed within 2 s
then app.2 is Running within 10 s
when host c is cut off
then app.4 is Running within 60 s
when host c is back
then the copies of app are a:/v1 b:/v1 c:/v1 within 60 s
then the last version of app is 4 for 10 s

# A put of the same content tries it again. The content that runs needs no rollout.
when a client puts crash at /:files/conf
then version 5 of app is Failed within 15 s
then version 6 of app is Complete within 10 s
when a client puts two at /:files/conf
then the last version of app is 6 for 15 s

# Of two puts between two passes, only the second counts.
when a client puts crash at /:files/conf
when a client puts three at /:files/conf
then version 7 of app is Complete within 20 s
then the copies of app are a:/v1 b:/v1 c:/v1

# A removed file replaces nothing, and the copies still start.
when a client deletes /:files/conf
when app.2 crashes
then app.2 is Failed within 2 s
then app.2 is Running within 10 s
then the last version of app is 7 for 15 s

# The contents go with the deployment.
then app keeps crash crash one three two
when a client deletes /:deployments/app
then app keeps nothing

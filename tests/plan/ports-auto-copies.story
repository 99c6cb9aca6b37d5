# A fixed port allows one copy a node, and the deployment says so.
given host a
given host b
given host c
given hosts assign 3 ports
when an operator deploys app with copies 6 program /v1 ports {"http":80}
then the copies of app are a:/v1 b:/v1 c:/v1 within 5 s
then app waits for Capacity within 2 s
then the rollout of app says cannot share the port http=80; make the port "auto" within 2 s

# Copies with an assigned port share their nodes, also with the extra copy of a rollout.
when an operator deploys app with program /v2 ports {"http":"auto"}
then version 2 of app is Complete within 60 s
then the copies of app are a:/v2 a:/v2 b:/v2 b:/v2 c:/v2 c:/v2 within 10 s
then all records have the ports of their processes within 5 s
when an operator deploys app with program /v3 update {"min_healthy":6}
then version 3 of app is Complete within 90 s
then the copies of app are a:/v3 a:/v3 b:/v3 b:/v3 c:/v3 c:/v3 within 20 s
when an operator drains a
then the copies of app are b:/v3 b:/v3 b:/v3 c:/v3 c:/v3 c:/v3 within 40 s
then all records have the ports of their processes within 5 s

# A service that is apart from a deployment avoids its copies, also after a failover.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then the copies of app are a:/v1 b:/v1 within 4 s
given db is to run constraints [{"kind":"apart-from","values":["app"]}]
then db runs on c within 3 s
when host c is cut off
then db says app within 40 s
when an operator deploys app with copies 1
then db runs on b within 20 s

# Copies spread over hosts, and then over zones. They follow their number, and replace lost ones.
given host a zone east
given host b zone east
given host c zone west
when an operator deploys app with copies 2 program /v1
then the copies of app are a:/v1 c:/v1 within 2 s
then version 1 of app is Complete within 4 s
then nothing is written for 12 s

when an operator deploys app with copies 5
then the copies of app are a:/v1 a:/v1 b:/v1 c:/v1 c:/v1 within 2 s
when an operator deploys app with copies 3
then the copies of app are a:/v1 b:/v1 c:/v1 within 6 s
then app has 3 records within 2 s

# A copy needs no lease, so it runs on until its host hears that it was replaced.
when host c is cut off
then the copies of app are a:/v1 a:/v1 b:/v1 c:/v1 within 40 s
when host c is back
then the copies of app are a:/v1 a:/v1 b:/v1 within 3 s
then the copies of app are a:/v1 b:/v1 c:/v1 within 10 s
then app has 3 records within 2 s

# Clients may stop a copy, which is then replaced. They cannot change or make one.
when an operator stops app.1
then app.1 is Stopped within 1 s
then the copies of app are a:/v1 b:/v1 c:/v1 within 3 s
when a client may not put {"copy_of":"app","copy_digest":1} at /:services/app.9
when a client may not put {} at /:services/app
when a client is refused {"copies":3} at /:deployments/other

when an operator deploys app with wanted Stopped
then app has 0 records within 4 s
when an operator deploys app with wanted Running
then the copies of app are a:/v1 b:/v1 c:/v1 within 2 s
when a client deletes /:deployments/app
then app has 0 records within 4 s
then the copies of app are

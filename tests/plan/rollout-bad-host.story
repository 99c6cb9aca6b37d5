# A version that fails on one host only is tried on another, and completes.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
given app.1 does not start on a
when an operator deploys app with program /v2
then version 2 of app is Complete within 25 s
then the copies of app are b:/v2 c:/v2
when an operator deploys app with wanted Stopped

# So is one whose unit a single host lacks.
when an operator deploys web with copies 2
then version 1 of web is Complete within 8 s
then the copies of web are a:web.service b:web.service
given webb is not installed on a
when an operator deploys web with unit webb.service
then version 2 of web is Complete within 25 s
then the copies of web are b:webb.service c:webb.service

# A host that is healthy but never reports its check holds a rollout only until the deadline.
given host a
when an operator deploys app with copies 1 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
when the system records on a lag
when an operator deploys app with program /v2
then the copies of app are a:/v1 for 5 s
then the rollout of app says the hosts are checking the new version
then version 2 of app is Failed within 70 s
then the copies of app are a:/v1

# No copy stops for a version that the hosts cannot start, although each needs the port of its old copy.
given host a
given host b
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
when host a lacks the program /v2
when host b lacks the program /v2
when an operator deploys app with program /v2
then the copies of app are a:/v1 b:/v1 for 10 s
then version 2 of app is Failed
then version 3 of app is Complete

# A host that lacks the program keeps its old copy until it is mended.
when host a lacks the program /v3
when an operator deploys app with program /v3
then the copies of app are a:/v1 b:/v3 within 10 s
then the copies of app are a:/v1 b:/v3 for 10 s
when host a gets all programs
then the copies of app are a:/v3 b:/v3 within 15 s
then version 4 of app is Complete within 5 s

# What a version is after may install its program.
when an operator defines the job install with command ["/bin/install"]
when an operator runs the job install
when host a lacks the program /v4
when host b lacks the program /v4
when an operator deploys app with program /v4 after ["install"]
then the copies of app are a:/v3 b:/v3 for 10 s
then the rollout of app says waits for install
when the process of install exits with 0
then the copies of app are a:/v3 b:/v3 for 4 s
when host a gets all programs
when host b gets all programs
then the copies of app are a:/v4 b:/v4 within 15 s
then version 5 of app is Complete within 5 s

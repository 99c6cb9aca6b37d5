# A copy avoids a host without its program, and that host is used again once it is mended.
given host a
given host b
given host c
when host a lacks the program /v1
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then the copies of app are b:/v1 c:/v1 within 4 s
then version 1 of app is Complete within 5 s
when an operator drains b
then app waits for Capacity within 3 s
when host a gets all programs
then the copies of app are a:/v1 c:/v1 within 12 s
when an operator undrains b

# A program that is deleted under its process takes no copy away.
when host a lacks the program /v1
then the copies of app are a:/v1 c:/v1 for 20 s

# A host that lacks the new program does not fail the version.
when host a lacks the program /v2
when an operator deploys app with program /v2
then version 2 of app is Complete within 20 s
then the copies of app are b:/v2 c:/v2

# A program that no host has does.
when host a lacks the program /v3
when host b lacks the program /v3
when host c lacks the program /v3
when an operator deploys app with program /v3
then version 3 of app is Failed within 6 s
then version 4 of app is Complete within 10 s
then app has 2 records within 3 s

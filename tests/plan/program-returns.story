# A deployment at rest notices that a host has got its program, although none of its records changes.
given host a
given host b
when host a lacks the program /v1
when an operator deploys app with copies each-node program /v1
then the copies of app are b:/v1 within 4 s
then version 1 of app is Complete within 5 s
when 1 s pass
when host a gets all programs
then the copies of app are a:/v1 b:/v1 within 2 s

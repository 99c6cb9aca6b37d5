# What has ports leaves a host whose published address has no carrier.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"http":80}
then version 1 of app is Complete within 5 s
then the copies of app are a:/v1 b:/v1
given db runs on a ports {"sql":5432}

# While no host has one, everything runs on.
when host a loses its link
when host b loses its link
when host c loses its link
then db is not ready within 4 s
then the copies of app are a:/v1 b:/v1 for 20 s
then db runs on a for 10 s
then nothing is written for 10 s

# The links of one switch return together, but not at one instant.
when host c gets its link
when 3 s pass
when host a gets its link
when host b gets its link
then the copies of app are a:/v1 b:/v1 for 20 s
then db runs on a

when host b loses its link
then the copies of app are a:/v1 c:/v1 within 12 s
when host a loses its link
then db runs on c within 7 s

# The copy on a has nowhere to go, until b is back.
then the copies of app are a:/v1 c:/v1 for 20 s
when host b gets its link
then the copies of app are b:/v1 c:/v1 within 15 s
when host a gets its link
then the copies of app are b:/v1 c:/v1 for 30 s
then db runs on c

# A version is not blamed for a dead link.
when host a loses its link
when an operator deploys app with program /v2
then version 2 of app is Complete within 60 s
then the copies of app are b:/v2 c:/v2 within 10 s

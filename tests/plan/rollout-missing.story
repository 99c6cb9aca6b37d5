# No copy stops for a version that lacks a file. The version fails well before its deadline.
given host a
given host b
when a client puts one at /:files/conf
when a client puts version 1 of the secret db as good
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"} secrets {"pw":"db"}
then version 1 of app is Complete within 5 s
when an operator deploys app with program /v2 files {"conf":"/:files/typo"}
then the copies of app are a:/v1 b:/v1 for 3 s
then app waits for Capacity
then version 2 of app is Failed within 4 s
then version 3 of app is Complete within 1 s

# A file may follow its definition at once.
when an operator deploys app with program /v2 files {"conf":"/:files/late"}
when 2 s pass
when a client puts two at /:files/late
then version 4 of app is Complete within 20 s

# After the removal of a secret, a copy that stops cannot come back with any version.
when a client deletes /:secrets/db
when an operator deploys app with program /v3
then the copies of app are a:/v2 b:/v2 for 15 s
then version 5 of app is Failed
then version 6 of app is Complete

# Nor does a copy move to a host that joins.
when a client puts version 1 of the secret key as good
when an operator deploys web with copies 3 program /w1 secrets {"key":"key"}
then version 1 of web is Complete within 5 s
when a client deletes /:secrets/key
given host c
then the copies of web are a:/w1 a:/w1 b:/w1 for 20 s

# A rollback returns to the file of that version, and stays there.
given host a
given host b
when a client puts one at /:files/conf
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 5 s
when a client puts two at /:files/conf
then version 2 of app is Complete within 20 s

# It also overrides a put that waits for a rollout.
when a client puts three at /:files/conf
then the last version of app is 3 within 2 s
when 3 s pass
when a client puts crash at /:files/conf
then the last version of app is 3 for 1 s
when an operator rolls app back to 1
then version 4 of app is Complete within 20 s
then the last version of app is 4 for 15 s
then the copies of app are a:/v1 b:/v1

# A put after a rollback counts, even if the leader sees both at once.
when an operator rolls app back to 2
when a client puts four at /:files/conf
then version 6 of app is Complete within 20 s

# A put does not wait for a promotion: the canary gets it, and the other copy does not.
when an operator deploys app with canaries 1 program /v2
then app waits for Promotion within 20 s
when a client puts crash at /:files/conf
then version 8 of app is Failed within 20 s
then version 9 of app is Complete within 20 s
then the copies of app are a:/v1 b:/v1 for 10 s

# A version keeps the version of its secret. The host of these stories sees the sealed text.
given host a
given host b
when a client puts version 1 of the secret db as good
when an operator deploys app with copies 2 program /v1 secrets {"pw":"db"}
then version 1 of app is Complete within 5 s
when a client puts version 2 of the secret db as crash
then version 2 of app is Failed within 15 s
then version 3 of app is Complete within 10 s
then app keeps crash good

# A new key writes the secret again, which is no reason to try it again.
when a client puts version 2 of the secret db as crashed
then the last version of app is 3 for 15 s

# The removal of the secret takes all its versions at once. The copies run on.
when a client deletes /:secrets/db
then app keeps nothing
then the copies of app are a:/v1 b:/v1 for 10 s

# A new secret of that name is not the one that they have.
when a client puts version 7 of the secret db as new
then version 4 of app is Complete within 20 s
then app keeps new

# A good secret fails together with a bad file. Putting the file back gives the secret its own try.
given host a
given host b
when a client puts one at /:files/conf
when a client puts version 1 of the secret db as first
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"} secrets {"pw":"db"}
then version 1 of app is Complete within 5 s
when a client puts crash at /:files/conf
then version 3 of app is Complete within 25 s
when a client puts version 2 of the secret db as second
then version 4 of app is Failed within 15 s
then version 5 of app is Complete within 10 s
when a client puts one at /:files/conf
then version 6 of app is Complete within 20 s

# A bad secret is tried once. A put that changes nothing does not try it again.
when a client puts version 3 of the secret db as crash
then version 7 of app is Failed within 15 s
then version 8 of app is Complete within 10 s
when a client puts one at /:files/conf
then the last version of app is 8 for 10 s

# What a rollback has left behind stays there.
when a client puts version 4 of the secret db as fourth
when a client puts two at /:files/conf
then version 9 of app is Complete within 20 s
when an operator rolls app back to 6
then version 10 of app is Complete within 20 s
when a client puts one at /:files/conf
then the last version of app is 10 for 10 s

# The file of the complete version needs no promotion, and ends the canary.
when a client puts one at /:files/page
when an operator deploys web with copies 2 canaries 1 program /w1 files {"page":"/:files/page"}
then version 1 of web is Complete within 5 s
when a client puts two at /:files/page
then web waits for Promotion within 10 s
when a client puts one at /:files/page
then version 3 of web is Complete within 10 s

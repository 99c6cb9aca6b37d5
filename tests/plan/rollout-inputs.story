# A changed file replaces the copies, once.
given host a
given host b
given host c
when a client puts one at /:files/conf
when an operator deploys app with copies 3 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 5 s
when a client puts two at /:files/conf
then version 2 of app is Complete within 20 s
then the last version of app is 2 for 15 s
then the copies of app are a:/v1 b:/v1 c:/v1

# A file that crashes the program costs one copy. The others keep the previous file.
when a client puts crash at /:files/conf
then version 3 of app is Failed within 15 s
then the copies of app are b:/v1 c:/v1 for 30 s
then the last version of app is 4
when a client puts three at /:files/conf
then version 5 of app is Complete within 150 s
then the copies of app are a:/v1 b:/v1 c:/v1

# A removed file replaces nothing.
when a client deletes /:files/conf
then the last version of app is 5 for 15 s

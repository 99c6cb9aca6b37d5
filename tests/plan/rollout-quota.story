# A store without room for the contents still runs the copies, and keeps the contents later.
given host a
given host b
when a client puts 30000 bytes at /:files/conf
given the setting quota.bytes is 50000
when an operator deploys app with copies 2 program /v1 files {"conf":"/:files/conf"}
then version 1 of app is Complete within 15 s
then app keeps nothing
given the setting quota.bytes is 0
then app keeps xxxxxxxx within 70 s
then the last version of app is 1

# A file of the greatest size is kept too.
when a client puts 65536 bytes at /:files/conf
then version 2 of app is Complete within 20 s
then app keeps xxxxxxxx xxxxxxxx

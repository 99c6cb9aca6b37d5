# What hosts do to the address of a deployment.
given host a
given host b
given host c
given app.address is forbidden on a
given app.address does not start on b
when an operator deploys app with copies each-node program /v1 address "10.0.0.50/24"
then app.address runs on c within 5 s

when app.address is repaired on b
when 5 s pass

# A drain moves it at once.
when an operator drains c
then app.address runs on b within 2 s
when an operator undrains c
when 5 s pass
when an operator drains b
then app.address runs on c within 2 s
when an operator undrains b
when 5 s pass

# So does a dead link, unless the other links are dead, too.
when host c loses its carrier
then app.address runs on c for 2 s
then app.address runs on b within 3 s
when host b loses its carrier
then app.address runs on b for 20 s
when host c gets its carrier
then app.address runs on c within 7 s
when host b gets its carrier
when 6 s pass

when host c shuts down
then app.address runs on b within 2 s

# It says which host has a ready copy, and refuses it.
when host b shuts down
then app.address says a has a ready copy, but does not allow the address within 2 s

# The address avoids a host that has missed a renewal, although its copy still counts as ready.
given the setting health.failed_after is 10s
given host a
given host b
given host c
when an operator deploys app with copies each-node program /v1 address "10.0.0.50/24"
then version 1 of app is Complete within 10 s
then app.address runs on a within 2 s
when host a is cut off
then app.address runs nowhere within 6 s
when 11 s pass
when host b is cut off
then app.address runs on c within 6 s

# A host whose list forbids a service cannot stop it, so a migration would only hide the service.
given host a
given host b
given db runs on a
given db is forbidden on a
when the member of a restarts
when 3 s pass
then db is ready

when an operator migrates db to b
then db is ready for 10 s
when an operator drains a
then db is ready for 70 s
then db runs on a

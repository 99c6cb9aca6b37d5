# After a recovery no service has ended. So two that name one unit both seem to have it.
given services are sharded
given host a
given host b
given api is to run unit "web.service" prefer a
then api is Running within 3 s
when an operator stops api
then api is Stopped within 3 s
given web runs on b
given host c
given host d
when host a is cut off
when host b is cut off
when an operator starts api
when a recovery clears the owner of api
when a recovery clears the owner of web
when 90 s pass
then web says its unit belongs to service api
when an operator stops api
then web is Running within 3 s

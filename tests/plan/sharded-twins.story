# Services of two groups can name one unit. It still runs once when they are in one group again.
given services are sharded
given host a
given host b
given api is to run unit "web.service" prefer a
then api is Running within 3 s
when an operator stops api
then api is Stopped within 3 s
given web runs on b
when services are no longer sharded
then web runs on b for 3 s
when host b is cut off
when an operator starts api
then api says its unit belongs to service web within 2 s
when host b is back
then web runs on b for 3 s

# Both want the unit at one look.
when an operator stops api
when an operator stops web
then web is Stopped within 3 s
when the record of api says prefer a wanted Running
when the record of web says prefer b wanted Running
then api is Running within 3 s
then web says its unit belongs to service api within 2 s

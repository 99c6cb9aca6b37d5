# Several copies name one unit, and a host watches it for only one of them. Once the unit is
# installed, the host takes back the fault that it has reported for each copy, and gets one.
given host a
given host b
given host c
given app is not installed on c
when an operator deploys app with copies 2
then the copies of app are a:app.service b:app.service within 3 s
when an operator asks whether app.2 can run on c
when 40 s pass
when app is repaired on c
then host c reports no unit within 2 s
when an operator deploys app with copies 3
then the copies of app are a:app.service b:app.service c:app.service within 5 s

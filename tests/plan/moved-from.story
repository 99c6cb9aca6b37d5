# A service remembers the node that it first had to leave, until it returns or an operator moves it.
given the setting health.failed_after is 10s
given host a
given web runs on a
given host b
when an operator drains a
then web runs on b within 5 s
then web came from a within 2 s
given host c
when host b is cut off
then web runs on c within 25 s
then web came from a
when host b is back
when an operator undrains a
when an operator migrates web to a
then web runs on a within 5 s
then web came from nowhere within 2 s

when host a shuts down
then web came from a within 10 s
when host a boots
when an operator stops web
then web is Stopped within 5 s
when an operator starts web
then web is Running within 5 s
then web came from nowhere

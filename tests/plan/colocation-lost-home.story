# A stopped service is started while the host of its colocation is lost. It gets a node in the step
# of the failover. In a step of its own, that host could return in between, and run the others.
given the setting health.failed_after is 10s
given host a
given app runs on a colocation shop
given host b
given web runs on b
when an operator stops web
then web is Stopped within 2 s
when a client sets colocation of web to shop
given these are never apart: app web
when host a is cut off
when 12 s pass
when an operator starts web
then web runs on b within 30 s
then app runs on b within 1 s
then the steps were -app@a +app@b,+web@b

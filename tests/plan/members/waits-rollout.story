# The deadline of a rollout goes on under other leaders. No node has the capacity for this copy.
given web runs on n3 as {}
when n1 and n2 take turns to lead every 8000 ms
when an operator deploys {"command":["/v1"],"copies":1,"cpu":9000,"update":{"deadline":"30s"}}
then the rollout is Pending for 29 s
then the rollout is Failed within 4 s

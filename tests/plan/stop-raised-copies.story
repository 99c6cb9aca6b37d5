# The rollout of a longer stop timeout gives that time to the copies that it replaces.
given host a
when an operator deploys queue with copies 1 program /v1
then queue.1 runs on a within 5 s
then version 1 of queue is Complete within 30 s
when an operator deploys queue with stop_timeout 60000
then queue.1 runs nowhere within 30 s
then queue.1 was stopped with a raised timeout of 60000 ms on a

# The copies of two deployments with one port get different nodes, also if both begin at once.
given host a memory 8000
given host b memory 1000
when an operator deploys shop with copies 1 memory 100 program /v1 ports {"http":80}
when an operator deploys blog with copies 1 memory 100 program /v1 ports {"http":80}
then version 1 of shop is Complete within 15 s
then version 1 of blog is Complete within 15 s
then the copies of blog are a:/v1
then the copies of shop are b:/v1

# A rollout takes over the port of the copy that it replaces.
when an operator deploys shop with program /v2
then version 2 of shop is Complete within 30 s
then the copies of shop are b:/v2

when an operator deploys shop with copies 2
then shop waits for Capacity within 3 s
then shop has 1 records for 5 s
given host c
then the copies of shop are b:/v2 c:/v2 within 5 s

# Dry runs leave out what the cluster does not move: copies and the runs of jobs.
given the setting health.failed_after is 10s
given host a
given web runs on a
when an operator defines the job sum with command ["/bin/sum"]
when an operator runs the job sum
when an operator deploys pool with copies 1 program /v1
then sum runs on a within 3 s
then pool.1 runs on a within 3 s
given host b
then a failover of a would give web:b
then a fill of b would give web:b
when an operator migrates pool.1 to b
then the migration of pool.1 failed: a copy stays on its node within 2 s

# A service that stays, or is in maintenance, waits for its host.
given db runs on a without_quorum stay
given cache runs on a shared true
when a client sets maintenance of cache to true
then a failover of a would give web:b cache:waits db:waits
when host a is cut off
then web runs on b within 25 s
then db runs nowhere but on a for 10 s
then cache runs nowhere but on a

# The next run of the job has had to leave a, too, but is not brought back.
when an operator runs the job sum
then sum runs on b within 3 s
when host a is back
when 3 s pass
when the record of sum says moved_from a
then a restore of a would give web:a
when a client sets maintenance of web to true
then a restore of a would give web:skipped

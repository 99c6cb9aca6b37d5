# A run is never repeated or moved, whatever happens to its host.
given the setting health.failed_after is 10s
given host a
when an operator defines the job sum with command ["/bin/sum"] history 1
when an operator runs the job sum
then sum runs on a within 3 s
given host b

# It outlasts a restart of the member, and so does its outcome.
when the member of a restarts
then sum runs on a for 3 s
when an operator migrates sum to b
then the migration of sum failed: stays on its node within 2 s
when the process of sum exits with 0
when the member of a restarts
then the runs of sum are Succeeded within 3 s
then sum was started 1 times
then sum is Stopped within 2 s

# A drain waits for its end.
when an operator drains b
when an operator runs the job sum
then sum runs on a within 3 s
when an operator undrains b
when an operator drains a
then sum runs on a for 5 s
when the process of sum exits with 0
then sum is Stopped within 3 s

# It is lost with its host. The next run waits for the fence: (5 s + 2 x 5 s) x 5/4 + 1 s.
when an operator runs the job sum
then sum runs on b within 3 s
when an operator undrains a
when host b is cut off
when an operator runs the job sum
then sum runs nowhere within 6 s
then sum runs nowhere for 13 s
then the runs of sum are Lost Running within 4 s
then sum runs on a within 1 s
then sum was started 4 times
when host b is back

# A host that returns in time reports what it has seen, although its guard has stopped the unit.
when host a is cut off
when the process of sum exits with 0
when 7 s pass
when host a is back
then the runs of sum are Succeeded within 2 s
then sum is Stopped within 2 s

# An expired lease is no success, and starts nothing again.
when an operator drains b
when an operator runs the job sum
then sum runs on a within 3 s
when host a is cut off
when 7 s pass
when host a is back
then the runs of sum are Lost within 2 s
then the last run of sum says the lease of its host had expired
then sum runs nowhere for 5 s
then sum was started 5 times

# A run that no host has claimed fails over.
when an operator runs the job sum
when host a is cut off
when 2 s pass
when an operator undrains b
then the runs of sum are Lost Starting
then sum runs on b within 25 s
when host a is back
when 2 s pass

when host b shuts down
then the runs of sum are Lost within 3 s
then sum runs nowhere for 5 s

# A restored cluster starts no due time that the old one may have run. The clock begins at 00:16:40.
given host a
when an operator defines the job sum with command ["/bin/sum"] calendar *:17,18,25
when an operator defines the job later with command ["/bin/later"] calendar 03:00
when 3 s pass
when a backup is saved
then the runs of sum are Running within 20 s
when 2 s pass
when the process of sum exits with 0
then the runs of sum are Succeeded within 3 s
when no member leads for 70 s
then the runs of sum are Succeeded Running within 3 s
when 2 s pass
when the process of sum exits with 0
then the runs of sum are Succeeded Succeeded within 3 s
when 3 s pass
when the cluster is restored
when host a joins again
then the runs of sum are Lost within 3 s
then the last run of sum says due times since 00:17:00Z were left out
then sum has skipped 1 times
then the runs of later are none
then sum was started 2 times for 100 s

# The next due time runs.
when no member leads for 320 s
then the runs of sum are Lost Running within 3 s

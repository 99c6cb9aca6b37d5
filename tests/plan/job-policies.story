# What a due time does during a run, and after an outage. The clock begins at 00:16:40.
given host a
when an operator defines the job sum with command ["/bin/sum"] calendar *:*:0/10
then the runs of sum are Running within 12 s
then sum has skipped 2 times within 22 s
then the runs of sum are Running

# At most one run waits.
when an operator defines the job sum with overlap queue
then the runs of sum are Running Queued within 11 s
then sum has skipped 3 times within 11 s
when the process of sum exits with 0
then the runs of sum are Succeeded Running within 3 s

when an operator defines the job sum with overlap replace
then the runs of sum are Succeeded Replaced Running within 12 s
then sum was started 3 times within 1 s

when an operator defines the job sum with timeout 3000 calendar *:0/10
then the runs of sum are Succeeded Replaced TimedOut within 5 s
then sum runs nowhere

# 00:20 and 00:30 are missed, and become one run.
when no member leads for 900 s
then the runs of sum are Succeeded Replaced TimedOut Running within 3 s
then sum has skipped 4 times
then the runs of sum are Succeeded Replaced TimedOut TimedOut within 6 s

# 00:40 and 00:50 are missed, and dropped.
when an operator defines the job sum with missed skip
when no member leads for 1200 s
then sum has skipped 6 times within 3 s
then sum runs nowhere for 10 s

# A job runs at each due time, once, and is not restarted when it ends. The clock begins at 00:16:40.
given host a
given host b
when an operator defines the job sum with command ["/bin/sum"] calendar *:*:0/30 history 3
when 2 s pass
then nothing is written for 15 s
then the runs of sum are Running within 5 s
when 1 s pass
when the process of sum exits with 0
then the runs of sum are Succeeded within 1 s
then sum is Stopped within 2 s
then nothing is written for 20 s
then sum was started 1 times

# A failure is not retried either.
then the runs of sum are Succeeded Running within 10 s
when 1 s pass
when the process of sum exits with 3
then the runs of sum are Succeeded Failed/3 within 1 s
then sum runs nowhere for 20 s
then sum was started 2 times

# A new leader neither repeats a due time nor disturbs its run.
then the runs of sum are Succeeded Failed/3 Running within 15 s
when another member leads
then the runs of sum are Succeeded Failed/3 Running for 5 s
then sum was started 3 times

# An operator can stop the service.
when an operator stops sum
then the runs of sum are Succeeded Failed/3 Stopped within 3 s

# A suspended job runs only on request. The history drops its oldest run.
when an operator defines the job sum with suspended true
then sum runs nowhere for 40 s
when an operator runs the job sum
then the runs of sum are Succeeded Failed/3 Stopped Running within 2 s
when 1 s pass
when the process of sum exits with 0
then the runs of sum are Failed/3 Stopped Succeeded within 1 s

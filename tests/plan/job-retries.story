# A failed run gets further attempts, after pauses of 1 s and 2 s. It ends as the last one does.
given host a
when an operator defines the job sum with command ["/bin/sum","${BLIXARD_ARGS}"] retries 2
when an operator runs the job sum with acme
then sum was started 1 times within 3 s
when the process of sum exits with 3
then the last run of sum says attempt 1 has failed: exit status 3 within 2 s
then the runs of sum are Starting
then sum was started 2 times within 4 s
then sum has the arguments acme on a
when the process of sum exits with 4
then the last run of sum says attempt 2 has failed within 2 s
when another member leads
then sum was started 2 times for 1 s
then sum was started 3 times within 15 s
when the process of sum exits with 5
then the runs of sum are Failed/5 within 3 s
then sum was started 3 times for 20 s

# The next run has all retries again, and a success ends it.
when an operator runs the job sum
then sum was started 4 times within 3 s
when the process of sum exits with 3
then sum was started 5 times within 5 s
when the process of sum exits with 0
then the runs of sum are Failed/5 Succeeded within 3 s

# A stop cancels the retries, during an attempt and during a pause.
when an operator runs the job sum
then sum was started 6 times within 3 s
when the process of sum exits with 3
when an operator stops the active run of sum
then the runs of sum are Failed/5 Succeeded Failed/3 within 3 s
when an operator runs the job sum
then sum was started 7 times within 3 s
when the process of sum exits with 3
then the last run of sum says attempt 1 has failed within 2 s
when an operator stops the active run of sum
then the runs of sum are Failed/5 Succeeded Failed/3 Stopped within 2 s
then sum was started 7 times for 10 s

# The timeout covers all attempts and pauses.
when an operator defines the job slow with command ["/crash"] retries 100 timeout 12000
when an operator runs the job slow
then the runs of slow are TimedOut within 15 s
then the last run of slow says within its timeout: attempt

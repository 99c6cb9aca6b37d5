# A run that ends is recorded for those who wait for it, also if later runs have filled the history.
given host a
when an operator defines the job sum with command ["/bin/sum"] history 1
when an operator runs the job sum
then the runs of sum are Running within 12 s
then sum was started 1 times within 1 s
when an operator runs the job sum
when an operator stops the queued run of sum
then the runs of sum are Running Stopped within 1 s
when the process of sum exits with 0
then the runs of sum are Succeeded Stopped within 3 s

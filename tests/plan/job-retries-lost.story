# The attempt on a lost host is repeated elsewhere, but only after the fence.
given host a
when an operator defines the job sum with command ["/bin/sum"] retries 1
when an operator runs the job sum
then sum runs on a within 3 s
then the runs of sum are Running within 1 s
given host b
when host a is cut off
then sum runs nowhere within 10 s
then sum runs nowhere for 10 s
then sum runs on b within 60 s
then the last run of sum says attempt 1 was lost
then the runs of sum are Running within 1 s

# Without a retry left, the run is lost.
when host a is back
when 10 s pass
when host b is cut off
then the runs of sum are Lost within 60 s
then sum was started 2 times for 10 s

# A recovered cluster does not repeat what the old one may have done.
when host b is back
when an operator runs the job sum
then sum was started 3 times within 15 s
then the runs of sum are Lost Running within 1 s
when the cluster is restored
when host a joins again
when host b joins again
then the runs of sum are Lost Lost within 120 s
then sum was started 3 times for 10 s

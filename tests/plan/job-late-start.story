# systemd may perform the start of a run after that run has ended. So the gate opens for the next run
# only when the host has claimed it. Otherwise that run would begin twice.
given host a
when an operator defines the job sum with command ["/bin/sum"]
when no status of sum arrives on a
when an operator runs the job sum
then the runs of sum are Starting within 1 s
then the gate of a refuses sum for 3 s
when sum is repaired on a
then sum runs on a within 2 s
then sum was started 1 times

# A run waits for the services of its "after", and is started once when they are ready.
given host a
when an operator defines the job sum with command ["/bin/sum"] after ["db"] history 1
when an operator runs the job sum
then sum says waits for db, which does not exist within 3 s
then sum runs nowhere for 10 s
given db runs on a
then sum runs on a within 3 s
when the process of sum exits with 0
then the runs of sum are Succeeded within 3 s
then sum was started 1 times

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

# A service that is after a job starts when the latest run has succeeded, and not during a run.
when an operator runs the job sum
given app is defined wanted Running after ["sum"]
then app says waits for sum, which is a job that has yet to succeed within 3 s
then app runs nowhere for 5 s
when the process of sum exits with 3
then app says waits for sum, which is a job whose last run has not succeeded within 3 s
then app runs nowhere for 5 s
when an operator runs the job sum
when 3 s pass
when the process of sum exits with 0
then app runs on a within 3 s

# With a calendar, one success is enough.
when an operator defines the job sum with calendar 2199-01-01
when an operator runs the job sum
when 3 s pass
when the process of sum exits with 3
then the runs of sum are Failed/3 within 3 s
given web is defined wanted Running after ["sum"]
then web runs on a within 3 s

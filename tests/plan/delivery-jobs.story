# The hosts fetch the program of a job before its first run, which waits if they have not.
given host a
given host b
when downloads of @1 on all stall
when an operator defines the job sum with program @1 command ["./run"]
when an operator runs the job sum
then sum runs nowhere for 5 s
when downloads of @1 on b work
then sum runs on b as /1/run 5000 within 3 s
when the process of sum exits with 0
then the runs of sum are Succeeded within 2 s

# A run keeps its program while the job gets another.
when an operator runs the job sum
then the runs of sum are Succeeded Running within 3 s
when 1 s pass
when a client sets program of sum to @2
then host b stores @1 @2 within 2 s
when the process of sum exits with 0
then the runs of sum are Succeeded Succeeded within 2 s
then host all stores @2 within 3 s

# A run fails if no host can get its program, but waits while one may.
when downloads of @3 on a fail
when downloads of @3 on b stall
when an operator defines the job lost with program @3 command ["./run"] retries 1
when an operator runs the job lost
when 15 s pass
then the runs of lost are Starting
when downloads of @3 on b fail
then the runs of lost are Failed within 6 s
then the last run of lost says cannot get the program: 404 Not Found

# A cluster that is not the primary runs nothing, but says what it lacks.
when the cluster is demoted
when downloads of @2 on a fail
when host a loses the delivered program @2
then the report of a has "state":"Failed","service":"sum" within 3 s

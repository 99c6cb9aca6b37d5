# The attempts of a run go round the hosts.
given host a cpu 4000
given host b cpu 3000
given host c cpu 2000
when an operator defines the job sum with command ["/bin/sum"] retries 3 cpu 1000 history 1
when an operator runs the job sum
then sum runs on a within 3 s
when the process of sum exits with 3
then sum runs on b within 5 s
when the process of sum exits with 4
when another member leads
then sum runs on c within 15 s
then the failed nodes of sum are a:3 b:4
when the process of sum exits with 5
then sum runs on a within 8 s
then the failed nodes of sum are b:4 c:5
when the process of sum exits with 0
then the runs of sum are Succeeded within 3 s
then sum is Stopped within 3 s
when 2 s pass

# The next run avoids a host on which the last one has failed, however long ago.
when an operator defines the job late with command ["/bin/late"] cpu 1000 history 1 timeout 20000
when an operator runs the job late
then late runs on a within 3 s
when the process of late exits with 1
then the runs of late are Failed/1 within 3 s
when 1000 s pass
when an operator runs the job late
then late runs on b within 3 s

# A timeout counts against the host. A stop does not.
then the runs of late are TimedOut within 25 s
then the failed nodes of late are a:1 b:timeout
when an operator runs the job late
then late runs on c within 3 s
when an operator stops the active run of late
then late runs nowhere within 3 s
when 2 s pass
then the failed nodes of late are a b

# The only host that fits gets the run all the same.
when an operator drains a
when an operator drains c
when an operator runs the job late
then late runs on b within 3 s
when the process of late exits with 0
then the failed nodes of late are a

# Members of cluster version 6 do not know the list.
given the cluster has version 6
when an operator defines the job old with command ["/bin/old"] history 1
when an operator runs the job old
then old runs on b within 3 s
when the process of old exits with 1
then the runs of old are Failed/1 within 3 s
then the failed nodes of old are none

# A host has time for a retry, however long the first attempt took.
given host a
given host b
when an operator deploys app with copies 1 program @1 command ["./run"] ports {"http":80}
then version 1 of app is Complete within 6 s
then the copies of app are a:/1/run
when downloads of @2 on all stall
when an operator deploys app with program @2
when 10 s pass
when downloads of @2 on all fail
then version 2 of app is Pending for 2 s
when downloads of @2 on all work
then version 2 of app is Complete within 20 s
then the copies of app are a:/2/run

# The hosts that fit cannot download the program, and get it from a small one that is still fetching.
given host c cpu 100
when downloads of @3 on all fail
when downloads of @3 on c stall
when an operator deploys app with program @3 cpu 500
then version 3 of app is Pending for 10 s
when downloads of @3 on c work
when 1 s pass
when downloads of @3 on all work
then version 3 of app is Complete within 20 s

# A rollout moves no copy away from a host that is still fetching, or the first host would get all.
given host a
given host b
given host c
when an operator deploys app with copies 3 program @1 command ["./run"]
then version 1 of app is Complete within 10 s
when downloads of @2 on b stall
when downloads of @2 on c stall
when an operator deploys app with program @2
when 28 s pass
then the copies of app are a:/2/run b:/1/run c:/1/run
then the rollout of app says waits until b has fetched the program
when downloads of @2 on all work
then version 2 of app is Complete within 20 s
then the copies of app are a:/2/run b:/2/run c:/2/run

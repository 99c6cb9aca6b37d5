# A VM with a check is Starting until it passes, and is booted again if it hangs.
given host a
given host b
when a client puts {"wanted":"Stopped"} at /:vms/web
when web fails its check on a
given the VM web runs on a failures_max 3 check {"command":["/probe"],"every":1000,"fall":2,"grace":20000,"restart_after":5000}
then the VM web is Starting for 5 s
when web is repaired on a
then the VM web is Running within 2 s
when web hangs on a
then the VM web has CheckFailed within 4 s
then the VM web is Running
then the guest of web has booted 2 times within 10 s
then web is ready within 4 s
then the VM web is Running within 1 s

# A restart is over when the new guest passes.
when web fails its check on a
when an operator restarts the VM web
then the guest of web has booted 3 times within 2 s
then the VM web is Starting within 2 s
when web is repaired on a
then the VM web is Running within 2 s

# A live migration keeps the guest, and waits for the check at the target.
when an operator migrates web to b
then the migration of web succeeded within 10 s
then web is ready within 1 s
then the guest of web has booted 3 times
when 2 s pass
then nothing is written for 10 s

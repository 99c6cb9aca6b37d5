# A guest that has halted is not ready. Unlike a paused one, its check may restart it.
given host a
given the VM web runs on a
when the guest of web halts on a
then web says its guest has halted within 2 s
then web is not ready
when an operator restarts the VM web
then web is ready within 4 s

when a client puts {"wanted":"Stopped"} at /:vms/db
given the VM db runs on a failures_max 3 check {"command":["/probe"],"every":1000,"fall":2,"grace":20000,"restart_after":5000}
then the VM db is Running within 2 s
when the guest of db halts on a
then db says its guest has halted within 2 s
then the guest of db has booted 2 times within 12 s
then db is ready within 4 s

# A guest that runs does not depend on the helper's files when its member restarts.
given host a
given host b
given the VM web runs on a failures_max 1
given web cannot be prepared on a
when the member of a restarts
then web runs on a for 20 s
then the VM web is Running
then the guest of web has booted 1 times

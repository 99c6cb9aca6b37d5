# The target falls silent when the guest is paused. The guest continues long before that node fails.
given host a
given host b
given the VM web runs on a
given the hypervisor of web confirms no copy on b
when an operator migrates web to b
then the migration is Copying within 2 s
then web runs nowhere within 2 s
when host b is cut off
then web runs on a within 10 s
then the migration of web failed: the target is lost within 40 s
then the guest of web has booted 1 times

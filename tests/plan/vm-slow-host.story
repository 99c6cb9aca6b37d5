# A unit's status from before its start does not prove that the hypervisor has ended.
given host a cpu 64000
given host b cpu 2000
given the VM web is to run cpu 1000
given web comes up slowly on a
when 10 s pass
when web is repaired on a
then web runs on a within 2 s
then the guest of web has booted 1 times

# The same holds for the target of a live migration.
given web comes up slowly on b
when an operator migrates web to b
when 10 s pass
when web is repaired on b
then the migration of web succeeded within 5 s
then the guest of web has booted 1 times

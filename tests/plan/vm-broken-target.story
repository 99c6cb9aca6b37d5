# A target that cannot start the hypervisor never costs the running guest. The drain says why it waits.
given host a
given host b
given the VM web runs on a
given web does not start on b
when an operator drains a
then the migration of web failed: Failed to start within 10 s
then the failed nodes of web are b
then the node record of a has "drain_cause":"web keeps running, because it has failed on b; within 5 s
then the guest of web has booted 1 times for 4000 s
then web runs on a within 5 s

# The live attempts go on, so a repair ends the drain.
when web is repaired on b
then web runs on b within 40 s
then the migration of web succeeded within 2 s
then the guest of web has booted 1 times
then the failed nodes of web are none
then the node record of a has "drain_result":"Done" within 3 s

# An operator's attempt counts, too. Such a target comes last, and gets no cold migration.
given host c cpu 64000
given web does not start on c
when an operator undrains a
when an operator migrates web to c
then the migration of web failed: Failed to start within 10 s
given web moves only cold from b
when an operator drains b
then web runs on a within 15 s
then the guest of web has booted 2 times

# Only a cold migration shows that the target is broken. The guest pays for that once.
given host a
given host b
given the VM web runs on a
given web moves only cold from a
given web does not start on b
when an operator drains a
then the migration of web failed: Failed to start within 10 s
then web runs on a within 10 s
then the guest of web has booted 2 times
then the node record of a has "drain_cause":"web keeps running, because it has failed on b; within 5 s
when 5 s pass
then nothing is written for 4000 s

# A new drain does not forget that. The operator's migration does.
when web is repaired on b
when an operator undrains a
when an operator drains a
then the guest of web has booted 2 times for 100 s
when an operator migrates web to b
then web runs on b within 10 s
then the node record of a has "drain_result":"Done" within 3 s

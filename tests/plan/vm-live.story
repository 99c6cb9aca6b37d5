# A guest moves without a boot: when an operator asks, and when its host is drained.
given host a
given host b
given the VM web runs on a
when an operator migrates web to b
then the migration is Copying within 2 s
then web runs on b within 10 s
then the migration of web succeeded within 2 s
when an operator drains b
then web runs on a within 10 s
then the guest of web has booted 1 times
when an operator undrains b

# An abort wakes the guest at the source, although the target has all of it.
given web does not stop on a
when an operator migrates web to b
then the migration is Stopping within 10 s
then web runs nowhere for 2 s
when an operator aborts the migration
then web runs on a within 10 s
then web runs on a for 10 s
then the guest of web has booted 1 times
when web is repaired on a

# The source's process ends during the copy. The guest boots there again, and no copy continues.
when an operator migrates web to b
then the migration is Copying within 2 s
when web crashes
then the migration of web failed: could not be copied within 10 s
then web runs on a within 10 s
then the guest of web has booted 2 times

# A restart that is requested during the copy takes place on the target.
when an operator migrates web to b
then the migration is Copying within 2 s
when an operator restarts the VM web
then the guest of web has booted 3 times within 10 s
then web runs on b within 10 s

# A live migration says what has become of the guest, and succeeds only if the guest has continued.
given host a
given host b
given the VM web runs on a
when an operator migrates web to b
then the migration of web succeeded within 10 s
then the migration of web has continued

# The target's process ends with the source's. The VM boots on the target.
given web does not stop on b
when an operator migrates web to a
then the migration is Stopping within 10 s
when web crashes on a
when web is repaired on b
then the migration of web failed: the guest was lost, and has booted again on a within 20 s
then the migration of web has rebooted
then web runs on a
then the guest of web has booted 2 times

# A rollback that keeps the guest reports no reboot.
given web does not stop on a
when an operator migrates web to b
then the migration is Stopping within 10 s
when an operator aborts the migration
then the migration of web failed: aborted within 10 s
then the migration of web has continued
then the guest of web has booted 2 times
when web is repaired on a

# The source's process ends during the copy.
when an operator migrates web to b
then the migration is Copying within 2 s
when web crashes on a
then the migration of web failed: the guest was lost, and boots again within 10 s
then the migration of web has rebooted
then the guest of web has booted 3 times within 10 s
then the VM web is Running within 10 s

# A target that cannot tell keeps the VM, but the migration is no success.
given the hypervisor of web is silent on b
when an operator migrates web to b
then the migration of web failed: has not confirmed within 70 s
then web runs on b
then the guest of web has booted 3 times

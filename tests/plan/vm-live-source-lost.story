# The source's host is lost during the copy. Once its lease has expired, so is the guest.
given host a
given host b
given the VM web runs on a
when an operator migrates web to b
then the migration is Copying within 2 s
when host a is cut off
then the migration of web failed: the guest was lost, and boots again within 40 s
then web runs on b within 30 s
then the guest of web has booted 2 times

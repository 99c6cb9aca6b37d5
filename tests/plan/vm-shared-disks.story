# Each host that may write to a shared disk knows of it, until it has stopped the VM's unit.
given host a
given host b
given the VM web runs on a disks [{"path":"web.img","shared":true}]
then the storage of web is guarded on a
then the storage of web is not guarded on b

# The guest of a live migration may continue on the target at any time.
given web does not stop on a
when an operator migrates web to b
then the migration is Stopping within 10 s
then the storage of web is guarded on a
then the storage of web is guarded on b
when an operator aborts the migration
then web runs on a within 10 s
then the storage of web is not guarded on b within 10 s
when web is repaired on a
when an operator migrates web to b
then web runs on b within 10 s
then the migration of web succeeded within 2 s
then the storage of web is not guarded on a
then the guest of web has booted 1 times

# The unit of the source does not count as down when its process ends during the copy.
when an operator migrates web to a
then the migration is Copying within 2 s
when web crashes
then the migration of web failed: could not be copied within 10 s
then web runs on b within 10 s
then the storage of web is guarded on b
then the storage of web is not guarded on a within 10 s

given the VM db runs on a disks [{"path":"db.img"}] home a
then the storage of db is not guarded on a
given the VM old runs on a disks [{"path":"old.img","shared":true}] allow_late_writes true
then the storage of old is not guarded on a

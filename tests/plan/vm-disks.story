# A VM with local disks stays with them, also when its host is lost.
given host a
given host b
given the VM db runs on a disks [{"path":"db.img"}] home a
when an operator migrates db to b
then the migration of db failed: Target node cannot accept service within 5 s
when host a is cut off
then db runs nowhere within 20 s
then db runs nowhere for 120 s
when host a is back
then db runs on a within 20 s

# Once the target has had the disks, the VM never returns to the outdated ones of the source.
when an operator migrates db with its disks to b
then the migration is Starting within 10 s
when host b is cut off
then the migration of db failed: Failed to start on target within 90 s
then db runs nowhere for 120 s
then the VM db has "home":"b"
when host b is back
then db runs on b within 20 s

# A recovery forgets the copy. The target must not get the VM while its home is the source.
given db does not stop on b
when an operator migrates db with its disks to a
then the migration is Stopping within 10 s
when the record of db says receiver "" receiver_epoch 0
when db is repaired on b
then the migration of db failed: it does not have the disks within 20 s
then db runs on b within 20 s

# A VM's host is replaced. The new host checks the volumes as one that has not run the guest.
given host a
given host b
given the VM db runs on a disks [{"path":"db.img"}] home a
then the VM db has "storage":{"node":"a" within 3 s
when an operator stops the VM db
then the VM db is Stopped within 5 s
when host a is removed from the cluster
when host a joins again
then the VM db has "storage":{"node":"a@former" within 5 s
then the VM db has "home":"a"

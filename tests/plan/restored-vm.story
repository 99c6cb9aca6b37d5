# After a restore, a host checks the volumes of a VM as one that has not run the guest.
given host a
given the VM db runs on a disks [{"path":"db.img"}] home a
then the VM db has "storage":{"node":"a" within 3 s
when the cluster is restored
when host a boots
when host a joins again with its old id
then the VM db has "storage":{"node":"a@former" for 5 s
when a client deletes /:config/recovered.fence
then db runs on a within 5 s
then the VM db has "storage":{"node":"a", within 3 s

# A VM takes its address along. One with local disks stays in their cluster, although the other has
# a node of the same name.
given host a
given the pool net has ip 10.0.0.5/24 to 10.0.0.9
given the VM free runs on a networks [{"address_pool":"net"}]
given the VM db runs on a disks [{"path":"db.img"}] home a
when 2 s pass
when cluster west takes over
given host a
when the old primary reports that it is halted
then free runs on a within 5 s
then the VM free has 10.0.0.5/24
then the guest of db has booted 0 times for 30 s
then the VM db has "home":"a@66656564"

when cluster feed takes over
given host a
when the old primary reports that it is halted
then db runs on a within 5 s
then the VM db has "home":"a"

# The claim of a running VM is bound to its record, so it would keep the VM in the system group.
# The leader takes that condition off once.
given host a
given the VM db runs on a networks [{"address":"10.0.0.1/24"}]
given services are sharded
when 5 s pass
then nothing is written for 10 s

# A VM whose runner needs KVM. Its first start already prefers a node that has it.
given host a cpu 2000
given host b cpu 64000
when host a has KVM
when host b has no KVM
given the VM web is to run cpu 1000
then web runs on a within 10 s
then the VM web has "kvm":"Required" within 2 s

# A drain tries nothing, and an operator is refused.
when an operator drains a
then the node record of a has "drain_cause":"web fits on no other node" within 2 s
then nothing is written for 60 s
when an operator migrates web to b
then the migration of web failed: b has no KVM (/dev/kvm, for the user microvm), which within 5 s
when an operator undrains a

# The target itself refuses if its report is outdated.
when host b has KVM
when host b has no KVM, and has not reported that
when an operator drains a
then the node record of a has "drain_cause":"web has failed to migrate within 5 s
then the guest of web has booted 1 times for 200 s
when an operator undrains a

# A failover passes over nodes without KVM or without the hypervisor. It takes one that has reported nothing.
given host c cpu 32000
given host d cpu 1000
when host b has no KVM
when host c has KVM
when host c reports the hypervisor firecracker 1.13.1
when host a is cut off
then web runs on d within 60 s
then the guest of web has booted 2 times
then the VM web lacks "kvm":"Required" within 2 s

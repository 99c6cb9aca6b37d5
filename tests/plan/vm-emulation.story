# A runner that emulates on a host without KVM. A drain does not take KVM from its guest.
given host a
given host b
when host a has KVM
when host b has no KVM
given the runner of web may emulate
given the VM web runs on a
then the VM web has "kvm":"Used" within 2 s
when an operator drains a
then the node record of a has because b has no KVM, so the guest would be emulated within 2 s
then nothing is written for 60 s

# An operator may. The guest cannot continue there, and the record says what it has lost.
when an operator migrates web to b
then web runs on b within 10 s
then the migration of web succeeded within 2 s
then the guest of web has booted 2 times
then the VM web has "kvm":"Lost" within 2 s

# The way back is cold, too.
when an operator undrains a
when an operator drains b
then web runs on a within 10 s
then the guest of web has booted 3 times
then the VM web has "kvm":"Used" within 2 s
when an operator undrains b

# A failover takes a node with KVM, though it is smaller. Without one, an emulated guest is better than none.
given host c cpu 1000
when host c has KVM
when host a is cut off
then web runs on c within 60 s
when host c is cut off
then web runs on b within 60 s
then the VM web has "kvm":"Lost" within 2 s

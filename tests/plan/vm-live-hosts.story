# The reports of both nodes choose between live and cold, before any attempt.
given host a
given host b
when host a has KVM
when host b has KVM
when the node record of a says processor one
given the VM web runs on a
then the VM web has "hypervisor":"qemu" within 2 s

# A newer QEMU continues the guest, and a processor that is not reported is no obstacle.
when host b reports the hypervisor qemu 10.0.2
when an operator migrates web to b
then web runs on b within 10 s
then the migration of web succeeded within 2 s
then the guest of web has booted 1 times

# An older one does not.
when an operator migrates web to a
then web runs on a within 10 s
then the migration of web succeeded within 2 s
then the guest of web has booted 2 times

# Nor does another processor.
when the node record of b says processor other
when an operator migrates web to b
then web runs on b within 10 s
then the migration of web succeeded within 2 s
then the guest of web has booted 3 times

# The records say that a guest is paused, and why. Only the changes are written.
given host a
given host b
given the VM web runs on a
# The host records the volumes of the guest once after its start.
when 2 s pass
when the disk of web is full on a
then web says its guest is paused: no space within 2 s
then web is not ready
then the VM web has GuestPaused within 2 s
then nothing is written for 5 s

# A member that restarts does not call the guest well meanwhile.
when the member of a restarts
then web says its guest is paused: no space for 15 s

when web is repaired on a
then web is ready within 2 s
then web has no explanation
then the guest of web has booted 1 times

# A paused guest can move to a host that has space.
when the disk of web is full on a
then web is not ready within 2 s
when an operator migrates web to b
then the migration of web succeeded within 10 s
then web is ready within 2 s
then the guest of web has booted 1 times

# A host forgets the restarts of a removed VM, because the next VM of that name counts from 0.
given host a
given host b
given the VM web runs on a
when an operator restarts the VM web
then the guest of web has booted 2 times within 10 s
when an operator migrates web to b
then web runs on b within 10 s
when an operator stops the VM web
then the VM web is Stopped within 5 s
when an operator removes the VM web
given the VM web runs on b
when 1 s pass
when an operator migrates web to a
then web runs on a within 10 s
when 2 s pass
then the guest of web has booted 3 times
when an operator restarts the VM web
then the guest of web has booted 4 times within 10 s

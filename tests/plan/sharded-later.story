# Services and VMs that already run are sharded, fail over, and are joined again. None is restarted
# for that.
given host a
given the pool lan has ip 10.0.0.1/24 to 10.0.0.1
given the VM web runs on a networks [{"address_pool":"lan"}]
given host b
given services are sharded
then web runs on a for 3 s
then the guest of web has booted 1 times
when host a is cut off
then web runs on b within 90 s
when host a is back
when an operator migrates web to a
then web runs on a within 10 s
when services are no longer sharded
then web runs on a for 3 s

# The address has lost its condition, and is still freed with its VM.
when an operator stops the VM web
then the VM web is Stopped within 5 s
when an operator removes the VM web
given the VM db is to run networks [{"address_pool":"lan"}]
then the VM db is Running within 5 s

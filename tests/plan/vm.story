# A VM starts with an address from a pool, fails over, and keeps the address when it is stopped.
given host a
given host b
given the pool lan has ip 10.0.0.1/24 to 10.0.0.1
given the VM web runs on a networks [{"address_pool":"lan"}]
then the VM web is Running within 2 s
then the VM web has "address":"10.0.0.1/24"
when host a is cut off
then web runs on b within 90 s
when an operator stops the VM web
then the VM web is Stopped within 5 s
then web runs nowhere

# The pool has no second address until the first VM is removed.
given the VM db is to run networks [{"address_pool":"lan"}]
then the VM db is Failed within 2 s
then the VM db has no free value
when an operator removes the VM web
given the VM db is to run networks [{"address_pool":"lan"}]

# Its first start waits for the host that is still cut off, unless it is forced.
then the VM db has waits for a within 5 s
when an operator defines the VM db with forced true
then db runs on b within 5 s

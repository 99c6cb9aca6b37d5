# A start that fails is undone. Its address stays claimed until the host has reported the end.
given host a
given the pool lan has ip 10.0.0.1/24 to 10.0.0.1
given the VM web is to run config_hash other networks [{"address_pool":"lan"}]
then the VM web is Stopping within 2 s
then the VM web has 10.0.0.1/24
then the VM web is Failed within 5 s
then the VM web has a: its runner there is h1, not other
then web runs nowhere for 10 s
given the VM db is to run networks [{"address_pool":"lan"}]
then db runs on a within 5 s

# A host refuses a runner with another hash, unless the start is forced.
given the VM odd is to run config_hash "h2"
then the VM odd is Failed within 5 s
when an operator defines the VM odd with wanted "Running" forced true
then the VM odd is Running within 5 s

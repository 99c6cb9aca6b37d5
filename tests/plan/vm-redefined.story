# A VM loses its old address also if another VM has its new one.
given host a
given the pool lan has ip 10.0.0.1/24 to 10.0.0.1
given the VM web runs on a networks [{"address_pool":"lan"}]
given the VM db runs on a vsock_cid 7
when an operator stops the VM web
then the VM web is Stopped within 5 s
when an operator defines the VM web with networks [] vsock_cid 7
when 1 s pass
given the VM new is to run networks [{"address_pool":"lan"}]
then new runs on a within 5 s

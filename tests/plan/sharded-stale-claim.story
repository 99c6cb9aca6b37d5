# A leader still sees a VM's claim from before the rule. Another VM has that address by now.
given host a
given the VM db runs on a networks [{"address":"10.0.0.1/24"}]
when an operator stops the VM db
then the VM db is Stopped within 5 s
when the records of this moment are kept
given services are sharded
when an operator defines the VM db with networks []
when 2 s pass
given the VM web runs on a networks [{"address":"10.0.0.1/24"}]
when members with the kept system records lead the services
when an operator defines the VM db with networks [{"address":"10.0.0.1/24"}] wanted Running
when 2 s pass
when members with all records lead the services
then the VM db is Failed within 3 s
then db runs nowhere for 3 s

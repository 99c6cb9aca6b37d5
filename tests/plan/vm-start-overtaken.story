# A start that a stop has overtaken is no failure, and does not make the next start fail.
given host a
given the VM web is to run
given web is prepared slowly on a
then the VM web is Starting within 2 s
when 2 s pass
when an operator stops the VM web
when 1 s pass
when web is repaired on a
then the VM web is Stopped within 5 s
when an operator defines the VM web with wanted Running
then web runs on a within 5 s

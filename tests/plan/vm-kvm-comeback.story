# Neither a restore nor a fill takes KVM from a guest.
given host a
when host a has KVM
given the runner of web may emulate
given the VM web runs on a
given the runner of app may emulate
given the VM app runs on a
given host b
when host b has KVM
given the runner of web may emulate
given the runner of app may emulate
when an operator drains a
then web runs on b within 20 s
then app runs on b within 20 s
when an operator undrains a
when 3 s pass
then a restore of a would give app:a web:a
then a fill of a would give app:a

# Its host has come back from the maintenance without KVM.
when host a has no KVM
when 3 s pass
then a restore of a would give app:skipped web:skipped
then a fill of a would give nothing

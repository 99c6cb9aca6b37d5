# A live migration boots nothing, so no job holds it back.
given host a
given the VM web runs on a
given host b
when an operator defines the job schema with command ["/migrate"]
when an operator defines the VM web with after ["schema"]
then the record of web has "awaits_job":true within 3 s
when an operator drains a
then web runs on b within 10 s
then the guest of web has booted 1 times

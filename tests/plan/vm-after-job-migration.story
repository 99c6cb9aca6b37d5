# A cold migration would boot the definition that a job holds back, so the guest stays.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given the VM web runs on a config_hash h1 after ["schema"]
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 3
given host b
given web has a new runner on a
given web has a new runner on b
when an operator defines the VM web with config_hash h2
when 3 s pass
when an operator migrates web to b
then the guest of web has booted 1 times for 10 s
then the migration of web failed: a job in "after" holds its new definition back

# A drain says that it waits, and moves the VM when the job has succeeded.
when an operator drains a
then the node record of a has "drain_cause":"web keeps running, because a job within 5 s
then nothing is written for 100 s
when an operator runs the job schema
then schema runs on b within 3 s
then the guest of web has booted 1 times for 5 s
when the process of schema exits with 0
then web runs on b within 10 s
then the guest of web has booted 2 times

# The restart of a VM for a new definition waits for its job, as that of a service does.
given host a
when an operator defines the job schema with command ["/migrate1"]
when an operator runs the job schema
then schema runs on a within 3 s
when the process of schema exits with 0
given the VM web runs on a config_hash h1 after ["schema"]
when the record of schema says command ["/migrate2"]
when an operator runs the job schema
then schema runs on a within 3 s
given web has a new runner on a
when an operator defines the VM web with config_hash h2 restart 1 start_request 2
then the guest of web has booted 1 times for 10 s
then web is ready

# It fails with the job, and the guest runs on.
when the process of schema exits with 3
then the VM web has whose last run has not succeeded within 3 s
then the guest of web has booted 1 times for 10 s
then the VM web is Running
when an operator runs the job schema
then schema runs on a within 3 s
when an operator restarts the VM web
then the guest of web has booted 1 times for 5 s
when the process of schema exits with 0
then the guest of web has booted 2 times within 8 s
then the VM web is Running within 3 s

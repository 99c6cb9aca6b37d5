# A failover passes over the hosts that have another runner.
given host a
given host b
given host c
given host d
given the VM web runs on a config_hash h1
given web has a new runner on b
given web has a new runner on c
when host a is cut off
then web runs on d within 60 s

# If all hosts have another one, the VM boots as soon as its definition names that.
given web has a new runner on a
when host a is back
when host d is cut off
then web says its runner there is h2, not h1 within 60 s
when 120 s pass
when an operator defines the VM web with config_hash h2
then the guest of web has booted 3 times within 8 s
then host b reports no unit within 8 s

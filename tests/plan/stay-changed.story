# A change between failover and stay restarts nothing.
given the setting health.failed_after is 10s
given host a
given web runs on a
given the VM guest runs on a
given host b
when a client sets without_quorum of web to stay
when an operator defines the VM guest with without_quorum stay
then the waiver of web is InEffect within 2 s
then the waiver of guest is InEffect within 2 s

# The host is cut off, and does not learn of the change back. So the leader goes on waiting.
when host a is cut off
when a client sets without_quorum of web to failover
then web runs on a for 100 s
then guest runs on a
when host a is back
then the waiver of web is None within 5 s
then web runs on a
then the guest of guest has booted 1 times

# Nor does it learn of the change to stay. It stops the service, and the leader cannot know that.
when host a is cut off
when a client sets without_quorum of web to stay
then web runs nowhere within 6 s
then web runs nowhere for 100 s
when host a is back
then web runs on a within 8 s
then the waiver of web is InEffect within 5 s

# A host that confirms the stop frees the service.
when an operator migrates web to b
then web runs on b within 5 s
when a client sets without_quorum of web to failover
then the waiver of web is None within 3 s
when host b is cut off
then web runs on a within 25 s

# A stop waits for the host, too.
when a client sets without_quorum of web to stay
then the waiver of web is InEffect within 5 s
when host a is cut off
when an operator stops web
then web runs on a for 60 s
then web says its silent host may still run it
when host a is back
then web is Stopped within 5 s
then web has no explanation within 2 s
then the waiver of web is None

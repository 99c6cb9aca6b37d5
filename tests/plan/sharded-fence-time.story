# The fence of a node lets a service go after its own time to fence, and no other.
given services are sharded
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a stop_timeout 20000 fence_timeout 200
given db runs on a stop_timeout 20000
when 2 s pass
when host a is cut off
then web runs on b within 14 s
then db runs nowhere for 35 s
then db runs on b within 20 s

# A member is removed while it is cut off, and its host keeps running a shared service.
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a shared true
when host a is cut off
when host a is removed from the cluster
then web has a copy on b within 15 s
then host a has no record within 5 s
then web has a copy on a

# No record names the host any more. It finds the unit among those that it has started.
when host a joins again
then web runs on b within 3 s

# A shared service is removed, and another one names its unit while the host still stops that.
# The unit must get no gate, or the guard would kill it at the end of a lease.
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a shared true
when host a is cut off
when host a is removed from the cluster
then host a has no record within 30 s
when an operator stops web
then web is Stopped within 5 s
when a client deletes /:services/web
given the calls for web wait on a
when host a joins again
when 1 s pass
given app is defined shared true unit web.service
when 1 s pass
then web has a copy on a
when web is repaired on a
then web runs nowhere within 5 s
when 3 s pass
then web gets from the guard of a a stop timeout of 0 ms

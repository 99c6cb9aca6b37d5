# A shared service outlives the member of its host, and is slow to stop there. Its name passes to an
# exclusive service with another unit.
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a shared true
when host a is cut off
when host a is removed from the cluster
then host a has no record within 30 s
when an operator stops web
then web is Stopped within 5 s
given web does not stop on a
when host a joins again
when 2 s pass
when a client deletes /:services/web
given web is to run unit new.service
when 2 s pass
then web has a copy on a
when web is repaired on a
then web runs nowhere within 30 s

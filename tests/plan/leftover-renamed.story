# A copy outlives the member of its host. The record that has taken its unit over gets another unit
# before the host knows whether the first one runs.
given the setting health.failed_after is 10s
given host a
given host b
when an operator deploys app with copies each-node unit old.service
then version 1 of app is Complete within 10 s
when host b is cut off
when host b is removed from the cluster
then host b has no record within 30 s
when no status of old arrives on b
when an operator deploys app with copies 1
when host b joins again
when 3 s pass
when an operator deploys app with unit new.service
then new has a copy on a within 30 s
then old has a copy on b
when old is repaired on b
then old runs nowhere within 3 s

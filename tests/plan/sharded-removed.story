# The leader of the system group has not seen that a removed host got a service. The use tells it to
# keep the host's record.
given services are sharded
given host a
when the leaders lose sight of each other
given web runs on a
given host b
when host a is cut off
when host a is removed from the cluster
when 30 s pass
then host a is Failed
when the leaders see each other again
then web runs on b within 3 s
then host a has no record within 5 s

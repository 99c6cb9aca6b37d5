# A node may be removed just as a service is adopted on it. The length of its lease went with its
# record, so the service waits for the longest one.
given host a
given web is defined wanted Running state Starting owner x node x seen_node x epoch 1
then web runs on a within 90 s

# What a host says and what the leader says are both kept, and neither is written again.
given the setting health.failed_after is 10s
given host a
given db runs on a without_quorum stay ports {"http":80} check {"tcp":"http","ready_only":true}
given host b
then the waiver of db is InEffect within 2 s
when db fails its check on a
then the record of db has "host_reason":"CheckFailed" within 30 s
when host a is cut off
then db says its silent host may still run it within 30 s
then the record of db has "host_reason":"CheckFailed"
when host a is back
then the record of db has "reason":"CheckFailed" within 5 s
when 5 s pass
then nothing is written for 10 s

# No record that a client can write makes the leader change a field of the host.
when a client sets reason of db to "NodeSilent"
then the record of db has "reason":"CheckFailed" within 2 s
when a client sets leader_reason of db to "NoPlace"
when a client sets failures of db to 3
when a client sets reason of db to "None"
then the record of db has "reason":"CheckFailed" within 2 s
then nothing is written for 10 s

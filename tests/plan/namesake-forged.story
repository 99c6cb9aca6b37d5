# A client writes another id for the owner. That must not end the fence of a service that runs.
given host a
given host b
given web runs on a
when host a is cut off
when a client sets node_members of web to [{"node":"a","member":7}]
then the record of web has "node_members":[{"node":"a","member":1}] within 2 s
then web runs nowhere within 6 s
then web runs nowhere for 8 s
then web runs on b within 30 s

# While older members may lead, a long lease has checkpoints in its record. So it ends although no
# leader stays for its time to live.
given the members support version 6
given web runs on n3 as {}
when n1 becomes the leader
when a client gets a lease of 100000 ms
when 45000 ms pass
when n2 becomes the leader
when 45000 ms pass
when n1 becomes the leader
then the lease exists for 22 s
then the lease has ended within 12 s

# A renewal removes the checkpoint.
when a client gets a lease of 100000 ms
when 45000 ms pass
when the client renews its lease
when n2 becomes the leader
then the lease exists for 112 s
then the lease has ended within 2 s

# The checkpoint still counts after the upgrade.
when a client gets a lease of 100000 ms
when 85000 ms pass
when the member of n3 is upgraded to version 7
when 2000 ms pass
when the member of n2 is upgraded to version 7
when 2000 ms pass
when the member of n1 is upgraded to version 7
then the cluster version is 7 within 5 s
then the lease exists for 18 s
then the lease has ended within 15 s

# A host that returns within its lease keeps its services, also if all disks are slow. So its silence
# gets no checkpoint that the renewal would have to wait for, and the host need not store that of
# its member.
given web runs on n3 as {}
when n1 becomes the leader
when 7000 ms pass
when each sync takes 1500 ms
when the member of n3 is paused for 5000 ms
then web has its first process for 30 s

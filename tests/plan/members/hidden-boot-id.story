# A sandbox hides the kernel's boot id. A restart of the member must still stop nothing.
given the members cannot read their boot ids
given web runs on n3 as {}
when 2000 ms pass
then the cluster has the newest version
when the member of n3 restarts
then web has its first process for 40 s

# The checkpoints of an earlier epoch do not count: another primary may have granted renewals since.
given web runs on n3 as {}
when a client gets a lease of 20000 ms
when 18000 ms pass
when the cluster is demoted and promoted
then the lease exists for 21 s
then the lease has ended within 3 s

# The backup has two services that never ran. The old cluster may have started them since, so a stop
# is not done before the wait is over, or before an operator's confirmation for the one that stays.
given host a
given db is defined
given log is defined without_quorum stay
when the cluster is restored
when host a joins again
when the record of db says stop_request 1
when the record of log says stop_request 1
then the record of db lacks "outcomes" for 60 s
then the record of db has "result":"Done" within 40 s
then the record of log lacks "outcomes" for 5 s
when the record of log says waiver HostOff
then the record of log has "result":"Done" within 2 s

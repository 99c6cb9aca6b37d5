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

# A service that the backup has as stopped keeps that state. The stop of a VM waits for its service.
given web is defined
given the VM box runs on a
when an operator stops the VM box
when 5 s pass
when the cluster is restored
when all leaders restart
when host a boots
when host a joins again
then web is Stopped for 5 s
when an operator defines the VM box with stop_request 1
then the VM box has "stop_request":1
then the VM box lacks "outcomes" for 5 s

# The stop overrules an earlier start at once.
given mail is defined start_request 1 stop_request 2
then the record of mail has "result":"Overruled" within 2 s
then the record of mail lacks "result":"Done" for 5 s
when a client deletes /:config/recovered.fence
then the VM box has "result":"Done" within 2 s
then the record of mail has "result":"Done" within 2 s

# "svc reassign" chooses the next node at once. If that node is lost before it gets the service, the
# service goes to another one, as in a failover.
given host a cpu 4000
given host b cpu 3000
given host c cpu 2000
given app runs on a cpu 1000
when host a is cut off
when host b is cut off
when the record of app says owner "" seen Unknown prefer b
then app runs on c within 60 s

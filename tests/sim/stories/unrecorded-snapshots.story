# A member crashes twice after it has written a snapshot, and before its log has the record of that
# file. It must keep the older snapshot from which the log goes on. The second crash is no loss of
# power, which could bring a removed file back.

> members 1
> run 500
> write A 10 6
ok
> run 500
> late A 1000
> write A 10 5
ok
> stall A 5000
> async put A 1 10
> run 2000
> power A
> stall A 0
> late A 1000
> start A
> write A 10 1
ok
> stall A 5000
> async put A 1 10
> run 2000
> snapshots A
1
> kill A
> stall A 0
> start A
> get A 10
1000

# A failover may bring a service back to the host that it has left for its failures. It leaves that
# host as soon as it did the first time.
given host a cpu 4000
given host b cpu 3000
given host c cpu 2000
given app runs on a failures_max 3 cpu 1000
given app does not start on a
when app crashes
then app runs on b within 30 s
when host b is cut off
then app runs on c within 45 s

# A service that fails on two hosts reaches the third, although that has the least capacity.
given host a cpu 4000
given host b cpu 3000
given host c cpu 2000
given app runs on a failures_max 1 cpu 1000
given app does not start on a
given app does not start on b
when app crashes
then app runs on c within 30 s
then the failed nodes of app are a b

# They are the last resort, the older failure first. A node that gets the service leaves the list.
when app is repaired on a
when an operator drains c
then app runs on a within 15 s
then the failed nodes of app are b

# The leader tells what it waits for, and how long is left. The fence takes 19.75 s.
given the setting health.failed_after is 10s
given host a
given web runs on a
given db runs on a without_quorum stay
given host b
then the waiver of db is InEffect within 2 s
then the leader awaits nothing of web
when host a is cut off
when 7 s pass
then the wait of web is Renewal with 1 to 3 s left
when 5 s pass
then the wait of web is Fence with 6 to 8 s left
then the wait of db is Confirmation without a deadline
when 4 s pass
then the wait of web is Fence with 2 to 4 s left
then web runs nowhere for 1 s
then web runs on b within 5 s
then the leader awaits nothing of web within 2 s
when host a is back
then the leader awaits nothing of db within 5 s

# A stop that hangs has no deadline.
given the calls for web wait on b
when an operator stops web
then the wait of web is Stop without a deadline within 2 s
when web is repaired on b
then the leader awaits nothing of web within 3 s

# The run of a job has until the deadline of a drain.
when an operator defines the job sum with command ["/bin/sum"] constraints [{"kind":"node","values":["b"]}]
when an operator runs the job sum
then sum runs on b within 3 s
when an operator drains b within 30 s
when 10 s pass
then the wait of sum is Run with 19 to 20 s left

# A job with an installed unit runs where that is possible, and fails if it is nowhere.
given host a
given host b
given sum is not installed on a
when an operator defines the job sum with history 1
when an operator runs the job sum
then sum runs on b within 5 s
when the process of sum exits with 0
then the runs of sum are Succeeded within 2 s
then sum is Stopped within 2 s

# systemd forgets such a unit at its end, so a new member cannot know the outcome.
when an operator runs the job sum
then sum runs on b within 5 s
when the process of sum exits with 0
when the member of b restarts
then the runs of sum are Lost within 3 s
then the last run of sum says its outcome is unknown
then sum was started 2 times

given sum is not installed on b
when an operator runs the job sum
then the runs of sum are Failed within 5 s
then the last run of sum says cannot start it: the unit is not installed

# A run waits for room, until its timeout.
when an operator defines the job big with command ["/bin/big"] cpu 9000 timeout 5000
when an operator runs the job big
then the runs of big are Starting within 1 s
then the runs of big are TimedOut within 7 s
then the last run of big says not started within its timeout: No suitable nodes

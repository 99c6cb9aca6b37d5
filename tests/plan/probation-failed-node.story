# What leaves a host on probation goes to a sound one, even if it has once failed there.
given host a
given web runs on a failures_max 1
given db runs on a failures_max 1 colocation shop
given app runs on a colocation shop
given host b
when web crashes
when db crashes
then web runs on b within 10 s
then db runs on b within 10 s
then app runs on b within 10 s
then the failed nodes of web are a
then the failed nodes of db are a
when 15 s pass

when host b is cut off
when 7 s pass
when host b is back
then web runs on b within 3 s
when 10 s pass
when host b is cut off
when 5 s pass
when host b is back
then web runs on a within 3 s
then db runs on a within 3 s
then app runs on a within 3 s

# If it keeps failing there, the host on probation is better than none.
given web does not start on a
when web crashes
then web runs on b within 30 s
then web runs on b for 20 s

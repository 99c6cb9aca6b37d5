# A service does not go to and fro between two hosts on probation, past a sound one where it failed.
given host a
given web runs on a failures_max 1
given host b
when web crashes
then web runs on b within 10 s
given host c
when 15 s pass

when host c is cut off
when 7 s pass
when host c is back
when 10 s pass
when host c is cut off
when 7 s pass
when host c is back
then the node record of c has "probation":"Recovering" within 2 s
then the failed nodes of web are a

when host b is cut off
then web runs on a within 40 s

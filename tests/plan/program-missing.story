# A service goes to a host that has its program.
given host a
given host b
when host a lacks the program /v1
given db is defined command ["/v1"]
when 1 s pass
when an operator starts db
then db runs on b within 2 s

# A program that is deleted under its process takes nothing away.
when host a gets all programs
when host b lacks the program /v1
then db runs on b for 10 s
when the member of b restarts
then db runs on b for 10 s
then db is ready

# Its next start fails, and moves it without failures_max.
when db crashes on b
then db runs on a within 3 s

# With no host that fits, it stays, and starts as soon as one is mended.
when host a lacks the program /v1
when db crashes on a
then db runs nowhere for 70 s
when host a gets all programs
then db has a copy on a within 1 s
then db runs on a within 31 s

# A restart with a new program moves it, too.
when host a lacks the program /v2
when the record of db says command ["/v2"] restart 1
then db has a copy on b within 4 s

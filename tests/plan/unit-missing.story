# The largest hosts lack the unit or forbid it, so starts and failovers pass them by.
given host a cpu 9000
given host b cpu 8000
given host c cpu 2000
given host d cpu 1000
given db is not installed on a
given db is forbidden on b
given db is to run cpu 500
then db runs on c within 2 s
when host c is cut off
then db runs on d within 40 s

# The record names what is missing, and the service starts when that is installed.
when host d is cut off
then db says a does not have the unit installed within 40 s
then db is Unknown for 10 s
when db is repaired on a
then db runs on a within 2 s
when host c is back
when host d is back

# A service leaves a host without its unit at once, whatever failures_max says.
given web is not installed on a
given web is not installed on b
given web is to run prefer a cpu 500
then web is Failed within 3 s
then web runs on c within 4 s

# The same holds for a shared service.
given cache is not installed on a
given cache is not installed on b
given cache is defined shared true cpu 100
when 1 s pass
when an operator starts cache
then cache runs on d within 1 s

# If no host has the unit, one of them tries and says why it fails.
given typo is not installed on a
given typo is not installed on b
given typo is not installed on c
given typo is not installed on d
given typo is to run
then typo is Failed within 3 s
when typo is repaired on d
then typo runs on d within 4 s

# A stop that the host's list forbids says so.
given mail runs on c
given mail is forbidden on c
when the member of c restarts
when an operator stops mail
then mail says its unit runs on c, whose list forbids within 3 s

# A copy that has lost its file cannot be bound to the guard after its member's restart. No other
# host has the unit, so the copy is stopped, and the record is right to say Failed.
given old is not installed on a
given old is not installed on b
given old is not installed on c
given old runs on d
given old is not installed on d
then old runs on d for 5 s
when the member of d restarts
then old is Failed within 3 s
then old runs nowhere within 10 s
then old is Failed for 20 s
when old is repaired on d
then old runs on d within 40 s

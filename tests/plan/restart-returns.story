# A shared service leaves a silent host before its restart, and comes back to its old process.
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a shared true
given the calls for web wait on b
when host a is cut off
when a client sets restart of web to 1
when 14 s pass
when host b is cut off
when no status of web arrives on a
when the member of a restarts
when host a is back
when 60 s pass
then web was started 1 times
when web is repaired on a
then web was started 2 times within 5 s
then web runs on a

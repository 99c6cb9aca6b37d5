# A shared service moves during its restart, to a host that has an old process of its own.
given the setting health.failed_after is 10s
given host a
given web runs on a shared true

# The service has no owner when the operator asks.
when host a shuts down
then web runs nowhere within 5 s
when the record of web says restart 1 start_request 1
given host b
given the unit of web was started by hand on b
then the record of web has "owner":"b" within 5 s
when 5 s pass
then the record of web has "restarted":1
then web was started 2 times

# The owner has restarted it, but has not reported it as ready.
given host c
given the unit of web was started by hand on c
when host b is cut off
when the record of web says restart 2 restarted 2 restart_digest 7 start_request 2
then the record of web has "owner":"c" within 30 s
when 5 s pass
then the record of web has "restarted":2
then web was started 3 times

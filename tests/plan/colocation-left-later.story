# As colocation-left-behind, but the service that loses its host comes later in the same pass.
given the setting health.failed_after is 10s
given host a
given zip runs on a colocation shop
given host b
given web runs on b
when host a is cut off
when 12 s pass
when a client sets stop_timeout of web to 700
when a client sets restart of web to 1
when a client sets colocation of web to shop
then the record of web lacks "owner" within 1 s
then the record of web has "owner":"b" within 30 s
then the record of zip lacks "owner"
then zip runs on b within 1 s

# A fence covers only the services whose time to stop has passed. The host returns before that of
# the slow one has, which then gets the new epoch and runs there again.
given services are sharded
given the setting health.failed_after is 10s
given host a
given web runs on a
given db runs on a stop_timeout 60000
given host b
when host a is cut off
then web runs on b within 22 s
then db runs nowhere for 30 s
when host a is back
then db runs on a within 5 s
then web runs on b

# A service that restarts with another stop timeout returns to its node in a step of its own. The
# rest of its colocation must first lose their lost host, which would run them again if it came back.
given the setting health.failed_after is 10s
given host a
given app runs on a colocation shop
given host b
given web runs on b
when host a is cut off
when 12 s pass
when a client sets stop_timeout of web to 700
when a client sets restart of web to 1
when a client sets colocation of web to shop
then the record of web lacks "owner" within 1 s
then the record of web has "owner":"b" within 30 s
then the record of app lacks "owner"
then app runs on b within 1 s

# How the leader sees a host that it no longer hears.
given host a
given host b
when 2 s pass
then host a is Healthy
when host a is cut off
then host a is Healthy for 4 s
then host a is Degraded within 2 s
then host a is Degraded for 23 s
then host a is Failed within 3 s
when host a is back
then host a is Healthy within 2 s

# A new leader has heard nothing so far. It gives every host its full time, but makes none better.
when host a is cut off
when 20 s pass
when another member leads
then host a is Degraded for 29 s
then host a is Failed within 3 s
when another member leads
then host a is Failed for 10 s
when host a is back
then host a is Healthy within 2 s

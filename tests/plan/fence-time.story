# A service that runs already gets the default of failover.time. One that asks for its long time
# keeps it, and delays nobody. So does a service that has gone back to it.
given host a
given host b
given web runs on a stop_timeout 20000
given db runs on a stop_timeout 20000 fence_timeout 40000
given cache runs on a stop_timeout 20000
given the setting failover.time is 3s
when 15 s pass
when a client sets fence_timeout of cache to 40000
when 2 s pass
when host a is cut off
then web runs on b within 8 s
then db runs nowhere for 15 s
then cache runs nowhere for 15 s
then db runs on b within 30 s
then cache runs on b within 3 s

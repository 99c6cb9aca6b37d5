# A service that stays waits for its silent host, and its first start waits for that host too. The
# record names one cause. Two deciders that replaced each other's would write for ever.
given the setting health.failed_after is 10s
given host a
given host b
when host b is cut off
given web is to run owner "b" node "b" seen_node "b" without_quorum "stay"
then web says its silent host may still run it within 20 s
then web says its silent host may still run it for 30 s
then nothing is written for 10 s
then web runs nowhere
when host b is back
then web is Running within 10 s

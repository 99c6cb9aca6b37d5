# A first start waits for the gates, and for a former host that has no record. Once all gates are
# confirmed, the record no longer names them.
given the setting health.failed_after is 10s
given host a
given host b
when host b is cut off
given web is to run node "x" seen_node "x"
then web says the first start waits for b within 20 s
when host b is back
then web has no explanation within 10 s
then nothing is written for 10 s
then web is Running within 100 s

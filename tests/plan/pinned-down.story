# What is pinned to a failed host names that host, and none that its pin excludes.
given the setting health.failed_after is 10s
given host a
given host b
when host b is cut off
given web is defined
then web runs nowhere for 20 s
when the record of web says command ["/bin/web"] constraints [{"kind":"node","values":["b"]}] wanted Running
then web says b is Failed within 3 s
when an operator defines the job sum with command ["/bin/sum"] constraints [{"kind":"node","values":["b"]}]
when an operator runs the job sum
then sum says b is Failed within 3 s

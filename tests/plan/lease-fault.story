# A host that cannot use its lease fails after the usual time, although the leader hears it.
given host a
given host b
given db runs on a stop_timeout 1000
when host a cannot write its hold
then host a is Degraded within 2 s
then host a has no lease: hold: no space

# It gets no new work meanwhile.
given web is to run shared true constraints [{"kind":"not-node","values":["b"]}]
then web says has no host lease within 2 s
then db runs nowhere for 25 s
then db runs on b within 6 s
then host a has the status Failed within 2 s
then host a is Degraded for 10 s
then nothing is written for 10 s

# A new leader does not take it for cured.
when another member leads
then host a has the status Failed for 40 s
then web runs nowhere

when host a can write its hold
then host a is Healthy within 2 s
then host a has the status Active
then host a has a lease
then web runs on a within 2 s

# A fault that ends in time moves nothing.
when host b cannot write its hold
when 10 s pass
when host b can write its hold
then db runs on b within 3 s
then db runs on b for 40 s

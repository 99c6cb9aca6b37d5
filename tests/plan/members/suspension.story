# After a suspension the guard distrusts several renewals. From the host's report of that fault on,
# the stopped service is not ready. The host renews without a pause, so the service is soon back.
given the setting host.lease is 800ms
given web runs on n3 as {"stop_timeout":10000}
when host n3 is suspended for 8000 ms
when 8000 ms pass
then web is not ready: its lease does not reach its guard within 1 s
then web runs nowhere
then web is ready only while it runs for 2 s
then web is ready on n3

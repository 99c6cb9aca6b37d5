# An evicted host loses its lease, and its guard stops the service. The service is not ready before
# it runs again, even if the eviction ends before the failover.
given the setting host.lease is 2s
given web runs on n3 as {"stop_timeout":5000}
when an operator gives n3 up
then web runs nowhere within 3 s
when 1000 ms pass
when an operator undrains n3
then web is ready only while it runs for 3 s
then web is ready on n3

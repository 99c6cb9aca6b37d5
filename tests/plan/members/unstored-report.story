# Without shards: a host whose replica lags cannot report the end of a service. Its lease lasts for
# some more seconds, but its attestation does not.
given web runs on n2 as {}
when n1 becomes the leader
when 500 ms pass
when the disk of n2 stalls for 5000 ms
when an operator changes web by {"cpu":100}
when web crashes on n2
then web is not ready: n2 does not confirm its reports within 2 s
then web is ready only while it runs for 3 s
then web is ready on n2 within 5 s

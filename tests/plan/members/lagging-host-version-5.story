# In cluster version 5, the host itself writes in which group it lags.
given the members support version 5
given services are sharded
given web runs on n2 as {}
when the replicas on n2 lag
when an operator changes web by {"cpu":100}
when web crashes on n2
then web is not ready: n2 lags in group 1 within 3 s
then web is ready only while it runs for 3 s
when the replicas on n2 catch up
then web is ready on n2 within 5 s

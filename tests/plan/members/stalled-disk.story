# As unstored-report, with libraft 0.22. There a follower applies committed entries that its disk lacks, so a
# stalled disk does not make it lag, and the host reports the end of the service.
given web runs on n2 as {}
when n1 becomes the leader
when 500 ms pass
when the disk of n2 stalls for 5000 ms
when an operator changes web by {"cpu":100}
when web crashes on n2
then web is not ready: failed within 1 s
then web is ready only while it runs for 4 s
then web is ready on n2 within 5 s

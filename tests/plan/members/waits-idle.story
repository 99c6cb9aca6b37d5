# Nothing is written for the waits while nothing waits: not for a lease that is renewed in time, an
# election, or a host that has been dead for long.
given web runs on n3 as {}
when n1 becomes the leader
when 20000 ms pass
when a client gets a lease of 10000 ms
when the revision is noted
when 3300 ms pass
when the client renews its lease
when 3300 ms pass
when n2 becomes the leader
when the client renews its lease
then nothing is written for 3 s
then the lease has ended within 9 s
then there is no checkpoint within 2 s
when the revision is noted
then nothing is written for 100 s
when host n3 is switched off
when 45000 ms pass
when the revision is noted
then nothing is written for 100 s
when n1 becomes the leader
then nothing is written for 100 s
when host n3 boots
then there is no checkpoint within 10 s

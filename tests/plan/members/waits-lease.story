# The lease of a dead holder ends on time, although no leader stays for its time to live.
given web runs on n3 as {}
when 15000 ms pass
when n1 and n2 take turns to lead every 8000 ms
when a client gets a lease of 10000 ms
then the lease exists for 11 s
then the lease has ended within 1 s

# No leader stays long enough to find this one overdue, so it loses a term.
when a client gets a lease of 60000 ms
then the lease exists for 67 s
then the lease has ended within 10 s

# Each leader finds this one overdue just before its term ends, which is too late for a write.
when n1 and n2 take turns to lead every 4050 ms
when 9000 ms pass
when a client gets a lease of 10000 ms
then the lease exists for 11 s
then the lease has ended within 6 s

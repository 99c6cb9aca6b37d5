# A renewal takes effect in time, but reaches the guard after the old lease has expired. The leader
# hears of no fault, and misses no renewal.
given web runs on n3 as {}
when n1 becomes the leader
when 25000 ms pass
when the member of n3 loses its systemd
when 7000 ms pass
when the link between n1 and n3 is cut
then web runs nowhere within 3 s
when the member of n3 gets its systemd back
when 200 ms pass
when the links are mended
then the probation of n3 is Warned within 4 s
then web is ready on n3 within 5 s
then the probation of n3 is Warned for 30 s

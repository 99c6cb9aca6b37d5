# The waits go on although all members restart again and again. Each restart costs the time without
# a leader, and the time since the last checkpoint.
given web runs on n3 as {}
when n1 becomes the leader
when 3000 ms pass
when host n3 is switched off
when the members of n1 and n2 crash every 17000 ms
then web runs nowhere for 30 s
then web runs somewhere within 12 s

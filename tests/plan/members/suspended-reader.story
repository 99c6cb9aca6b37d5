# A replica ages while its host is suspended, although the monotonic clock is paused.
given web runs on n1 as {}
when host n2 is suspended for 6000 ms
when the member of n1 is killed
when the member of n3 is killed
when 6010 ms pass
then n2 calls web Unconfirmed for 1 s

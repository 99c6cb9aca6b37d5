# A goes back to the voters A, B and C. Since then D has replaced C, which was down, and has its old log.
# No restart lets A elect a leader with C.

> members 3
> disk watermark A
> kill A
> start A
> lead A
ok
> run 2000
> kill C
> disk image A
> join D A
ok
> run 500
> promote D A
ok
> demote C A
ok
> put A 1 10
ok
> run 2000
> kill B
> kill D
> disk restore A
> start A
> run 2000
> kill A
> start A
> start C
> run 5000
> who AC
none of them leads, 0 of 2 know a leader

# It catches up when the others are back.

> start B
> start D
> run 15000
> get A 1
10

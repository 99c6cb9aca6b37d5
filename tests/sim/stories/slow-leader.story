# A leader whose disk is much slower than those of a majority hands over, and does not lead again
# while that lasts.

> members 5
> lead B
ok
> sync B 200
> put A 1 10
ok
> who B
one of them leads, 1 of 1 know a leader
> run 4000
> who B
none of them leads, 1 of 1 know a leader
> disk speeds A
A ok, B slow, C ok, D ok, E ok
> margin A
2

# It has the first turn after A, but lets the others stand first. A transfer passes it over, too.
> lead A
ok
> kill A
> run 1000
> who B
none of them leads, 1 of 1 know a leader
> who CDE
one of them leads, 3 of 3 know a leader
> start A
> lead A
ok
> stop A
> who B
none of them leads, 1 of 1 know a leader
> start A

# Nothing is written, and yet it finds out that its disk is fast again.
> sync B 0
> run 15000
> disk speeds A
A ok, B ok, C ok, D ok, E ok
> lead B
ok

# One slow sync changes nothing.
> stall B 900
> put B 1 11
ok
> run 6000
> who B
one of them leads, 1 of 1 know a leader

# A write has waited for long when its leader fails. The next leader needs a moment for the first
# entry of its term, and does not take the old wait for a reason to hand over.

> members 3
> lead A
ok
> disk leaders B
2
> sync B 90
> sync C 90
> stall B 3000
> stall C 3000
> put A 1 10
timed out, may have been done
> kill A
> run 6000
> who BC
one of them leads, 2 of 2 know a leader
> disk leaders B
3

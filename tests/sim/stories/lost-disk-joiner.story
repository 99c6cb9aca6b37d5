# A member loses its disk, and is made anew under its old name. A member that has joined while it
# was down has never met it, and must refuse it like the others.

> members 3
> lead A
ok
> run 1000
> kill C
> join D A
ok
> run 2000
> promote D A
ok
> lead D
ok
> lose C
> start C
> run 15000
> who C
none of them leads, 0 of 1 know a leader

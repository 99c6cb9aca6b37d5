# A leader takes a request that only a leader can answer, and then learns that it was deposed. It
# passes the request on to the next leader, and neither fails it nor answers by what it knows.

> members 3
> lead A
ok
> pause A 1000
> run 900
> health A
as the leader sees it
> lead A
ok
> grant A 7 5000
ok
> pause A 1000
> run 900
> who BC
one of them leads, 2 of 2 know a leader
> who A
one of them leads, 1 of 1 know a leader
> keep A 7
ok
> who A
none of them leads, 1 of 1 know a leader
> lead A
ok
> pause A 1000
> run 900
> keep A 8
not found

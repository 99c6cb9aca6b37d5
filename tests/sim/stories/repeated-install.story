# A voter is too slow for the bounds within which the leader postpones its snapshots. It fetches one
# after the other. It counts them for the doctor, and keeps no parts of those that it gave up.

> members 3
> lead A
ok
> kill C
> write A 20 5
ok
> start C
> fetching C
it is half way
> disk fetches C
1 in a row, 1 on disk

> late C 5000
> write A 20 25
ok
> run 3000
> fetching C
it is half way
> disk fetches C
2 in a row, 1 on disk

> late C 5000
> write A 20 25
ok
> run 3000
> fetching C
it is half way
> disk fetches C
3 in a row, 1 on disk

# It catches up when the writes pause.
> settle
all have the same
> run 500
> disk fetches C
0 in a row, 0 on disk

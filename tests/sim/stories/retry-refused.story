# A write is applied, and its answer is lost with the connection. The leader refuses the retry,
# because its disk is full by then. The client must not be told that the write was not done.

> members 3
> lead A
ok
> run 1000
> async put B 1 10
> run 2
> cut A B
> run 20
> local A 1
10
> disk fill A
> disk fill C
> write A 4 100
disk full, not done
> reset A B
> mend
> result
disk full, may have been done

# A member accepts puts as soon as its log finds free space again, although its own measurement of
# the disk waits behind a snapshot.

> members 1
> run 1000
> disk fill A
> write A 20 5
disk full, not done
> run 3000
> put A 1 10
disk full, not done
> late A 10000
> run 1000
> disk free A
> run 2000
> put A 1 11
ok

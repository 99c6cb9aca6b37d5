# A leader postpones its snapshot for a member that fetches the last one, but only within bounds.

> members 3
> lead A
ok
> kill C
> write A 20 5
ok
> start C
> fetching C
it is half way
> late C 3000

# By the number of entries: four times as many as usual.
> write A 20 5
ok
> run 100
> disk overdue A
yes
> write A 20 3
ok
> run 100
> disk overdue A
no

# By bytes: four times the limit of the log.
> fill A 1 40
ok
> disk overdue A
yes
> fill A 1 50
ok
> run 100
> disk overdue A
no

# Not for a member that is gone.
> write A 20 3
ok
> disk overdue A
yes
> kill C
> write A 2 5
ok
> run 100
> disk overdue A
no

# Not if the file is damaged, because only a newer one helps. A log that is quiet for some seconds may
# get a further snapshot, which must precede the damage.
# The entry after the snapshot keeps a rejected heartbeat from standing in for the report of a failed fetch.
> run 6000
> put A 1 1
ok
> run 100
> disk scratch A
> start C
> run 4000
> disk installs C
none
> write A 20 2
ok
> settle
all have the same

# Not if the disk has little space.
> kill C
> write A 20 5
ok
> start C
> fetching C
it is half way
> late C 600000
> disk crowd A
> run 2000
> write A 20 3
ok
> run 100
> disk overdue A
no

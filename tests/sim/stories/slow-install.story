# A voter needs longer to install a snapshot than its leader needs to fill the log for the next one.
# The leader postpones that one, so the voter catches up while the writes go on. It fetches twice if
# the next snapshot was already being written.

> members 3
> lead A
ok
> kill C
> write A 20 5
ok
> start C
> disk slow C
> write A 20 50
ok
> disk installs C
one or two

# It stands in for the other voter.
> kill B
> put A 1 10
ok

# Snapshots are taken as before.
> write A 20 3
ok
> run 100
> disk overdue A
no

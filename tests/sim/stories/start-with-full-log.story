# Each start of a sole voter writes a term, until its log has no free block on the full disk. The
# member still starts, because only a running member can free space.

> members 1
> put A 1 10
ok
> disk fill A
> restart A 60
> local A 1
10

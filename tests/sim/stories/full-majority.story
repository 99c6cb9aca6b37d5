# Two of three logs have no space for the leader's last entry, so the leader gives way. The others
# are slow to elect. The old leader must not win meanwhile: it could not commit an entry of its new
# term, and so not confirm a read.

> members 3
> lead A
ok
> put A 1 10
ok
# The reserves grow with the state, so that B and C do not report a full disk in advance.
> write A 4 140
ok
> run 2000
> disk fill B
> disk fill C
> run 2000
> cut B C
> fill A 4 60
no quorum, may have been done
> run 500
> mend
> run 700
> who BC
one of them leads, 2 of 2 know a leader
> get A 1
10

# The disks of all voters go back. Once each has heard that from all the others, a restart accepts the loss.

> members 3
> disk watermark A
> disk watermark B
> disk watermark C
> kill A
> kill B
> kill C
> start A
> start B
> start C
> put A 1 10
ok
> run 2000
> disk image A
> disk image B
> disk image C
> put A 1 11
ok
> run 2000
> disk doom A
> disk doom B
> disk doom C
> disk restore A
> disk restore B
> disk restore C
> start A
> start B
> start C
> run 5000
> who ABC
none of them leads, 0 of 3 know a leader
> disk ready A
it has no leader, and waits for one with the writes that its disk has lost
> kill A
> kill B
> kill C
> start A
> start B
> start C
> run 3000
> get A 1
10

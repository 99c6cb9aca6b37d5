# The disks of two voters go back, and the third is away. A reboot then clears the watermarks that have shown
# the loss. The directories still know of it, so the two wait for the third.

> members 3
> disk watermark B
> disk watermark C
> kill B
> kill C
> start B
> start C
> put A 1 10
ok
> run 2000
> disk image B
> disk image C
> put A 1 11
ok
> run 2000
> kill A
> disk restore B
> disk restore C
> start B
> start C
> run 3000
> kill B
> kill C
> disk unmark B
> disk unmark C
> start B
> start C
> run 5000
> who BC
none of them leads, 0 of 2 know a leader
> disk alerts B
its disk went back
> start A
> run 5000
> get B 1
11

# Once they have the writes again, a start finds no loss.

> kill B
> disk unmark B
> start B
> run 3000
> disk alerts B
none

# Only A and B have a write, and their disks go back. No directory has the write, but B has run again and
# noticed its loss, so a recovery reports it.

> members 3
> disk watermark B
> kill B
> start B
> lead A
ok
> set A /k1 10
ok
> run 1000
> disk image A
> disk image B
> kill C
> set A /k2 20
ok
> run 2000
> kill A
> disk restore A
> disk restore B
> start B
> start C
> run 3000
> disk alerts B
its disk went back
> kill B
> kill C
> disk gather B
with losses: 10

# With --upgrade. A group of cluster version 5 releases a member after the upgrade, without a change
# of its voters.

> members 5
> lead E
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> set E /data/key 1
ok
> group voters A 1
ABC
> upgrade A
> upgrade B
> upgrade C
> upgrade D
> upgrade E
> run 3000
> lead E
ok
> version E
the next one
> remove D E
ok
> kill A
> remove A E
ok
> run 1000
> group voters B 1
BCE
> set E /data/key 2
ok

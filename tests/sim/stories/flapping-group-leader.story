# A member that comes and goes gets no group back for the balance, until it has stayed for a while.

> members 3
> lead A
ok
> set A /:shards/data {"prefix":"/idle","slots":3,"groups":[1,2,3]}
ok
> run 15000
> group led B 3
1

> cut B AC
> run 6000
> mend
> run 5000
> cut B AC
> run 6000
> mend
> run 25000
> group led B 3
0

> run 20000
> group led B 3
1

# A leaving member leads groups, and lacks a link to the member that is to lead one of them next. It
# hands over to a remaining voter that it reaches.

> members 3
> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":6,"groups":[1,2,3,4,5,6]}
ok
> run 8000

# Each member leads two groups, so one of those of B is to go to C.

> cut B C
> run 3000
> group led B 6
2
> group led C 6
2
> remove B A
ok
> group voters A 2
AC
> group voters A 3
AC
> set A /data/key 1
ok

# A leaving member leads groups, and lacks a link to the member that is to lead one of them next. It
# hands over to a remaining voter that it reaches.

> members 3
> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":3,"groups":[1,2,3]}
ok
> run 8000
> cut B C
> until group leader A 3 = B
> remove B A
ok
> group voters A 2
AC
> group voters A 3
AC
> set A /data/key 1
ok

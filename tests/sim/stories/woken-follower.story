# A voter that is cut off from a sleeping leader asks the other follower for its vote again and
# again. Each request wakes that follower until the next beat. These times must not add up to an
# election timeout.

> members 3
> lead B
ok
> set B /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 3000
> group leader B 1
A
> group elections B 1
0
> cut A C
> run 30000
> group elections B 1
0

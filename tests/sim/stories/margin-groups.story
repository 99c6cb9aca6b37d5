# A group of shards has fewer voters than the cluster, so it sets the margin.

> members 5
> lead A
ok
> run 1000
> margin A
2
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 10000
> margin A
1

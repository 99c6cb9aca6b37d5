# With --upgrade. The last old member is down, so the cluster version stays. The leaders of the shard
# groups ask group 0, and then refuse a record with a later field. The write does not time out.

> members 3
> lead A
ok
> set A /:shards/services {"prefix":"/:services","slots":3,"groups":[1,2,3]}
ok
> run 6000
> upgrade A
> upgrade B
> run 6000
> lead B
ok
> kill C
> run 6000
> group leader B 1
A
> set A /:services/a {"state":"Stopped","command":["/bin/x"],"user":"u"}
unsupported version, not done
> set A /:services/b {"state":"Stopped","command":["/bin/x"],"user":"u"}
unsupported version, not done
> set B /:services/c {"state":"Stopped","command":["/bin/x"],"user":"u"}
unsupported version, not done
> set B /:services/c {"state":"Stopped"}
ok

# With --upgrade. The leader of a shard group has not yet applied the new cluster version, and has no
# connection to the member that was upgraded last. Nothing tells it that the version may have risen.
# It must ask group 0 before it claims that members are too old.

> members 3
> lead A
ok
> set A /:shards/sim {"prefix":"/sim","slots":3,"groups":[1,2,3]}
ok
> run 6000
> put A 1 10
ok
> upgrade A
> upgrade B
> run 6000
> lead B
ok
> run 6000
> group leader B 1
A
> cut A C
> stall A 200
> upgrade C
> until version B = the next one
> version A
the old one
> both B 0 3
ok

# An initial voter of a group dies before it has opened its replica. When it returns, the group has
# lost another voter. Its empty replica must give the vote that the group needs.

> members 5
> lead E
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> until group wanted E 1 = ABC
> kill C
> run 3000
> set E /data/key 1
ok
> kill B
> run 2000
> group leader A 1
none
> start C
> run 3000
> set E /data/key 2
ok

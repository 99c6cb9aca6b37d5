# A watch begins at a revision that the group of its key no longer keeps, and the key has arrived
# there later. The watch must get the key's changes from the former group, and not wait for ever.

> members 1
> set A /:shards/sim {"prefix":"/sim","slots":1,"groups":[1]}
ok
> run 3000
> write A 20 5
ok
> run 1000
> restart A 1
> run 1000
> set A /data/key old
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 3000
> set A /data/key new
ok
> watch A /data/key 50
ok
> run 3000
> events
/data/key=new

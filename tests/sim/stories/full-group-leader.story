# A member with a full disk gives up the idle group that it leads, although it cannot store the map
# that says so. It gets a group again only when its disk has had space for leader.stable_after.

> members 3
> lead A
ok
> set A /:config/leader.stable_after 8s
ok
> set A /:shards/data {"prefix":"/idle","slots":3,"groups":[1,2,3]}
ok
> run 12000
> group led B 3
1
> disk fill B
> write A 20 5
ok
> run 4000
> group led B 3
0
> disk free B
> run 5000
> group led B 3
0
> run 15000
> group led B 3
1

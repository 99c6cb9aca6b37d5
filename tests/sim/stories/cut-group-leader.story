# A member that is cut from the leader of group 0 gives up the idle group that it leads, although it
# cannot get the map that says so. It gets a group again after the link is mended.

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
> cut A B
> run 8000
> group led B 3
0
> run 120000
> group led B 3
0
> mend
> run 25000
> group led B 3
1

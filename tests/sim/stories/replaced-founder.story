# An initial voter of a group dies before it has opened its replica, and the map replaces it. The
# group loses another voter before it has followed the map. The member must open a replica for the
# vote that the group needs, although the map no longer wants it there.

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
> set E /:config/groups.repair_after 1s
ok
> until group wanted E 1 = ABD
> kill B
> run 2000
> group voters A 1
ABC
> group leader A 1
none
> start C
> run 5000
> set E /data/key 2
ok

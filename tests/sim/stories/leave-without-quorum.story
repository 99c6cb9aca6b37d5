# A group without a majority releases nobody. It keeps its voters in the cluster, but no other member.

> members 7
> lead G
ok
> set G /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> kill B
> kill C
> run 3000
> remove B G
no quorum
> leaving G
nobody
> remove F G
ok

# The group loses its majority while a member is leaving. The refusal takes the member off the list.

> start B
> start C
> run 3000
> late D 6000
> remove B G
a membership change is under way
> kill B
> kill C
> run 3000
> leaving G
B is leaving, and waits for 1 of the groups: group 1 has no leader
> remove B G
no quorum
> leaving G
nobody

# Force gives the group up, but takes no voter that runs.

> force A G
no quorum
> force B G
ok
> start C
> run 5000
> group voters A 1
ACD
> set G /data/key 1
ok

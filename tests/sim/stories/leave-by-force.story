# Force takes no voter that runs, also if neither the map nor a report names that voter.

> members 7
> lead G
ok
> set G /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> late D 6000
> remove C G
a membership change is under way
> group wanted G 1
ABD

# The group loses its majority. The next leader of group 0 has never heard its leader.

> kill A
> kill B
> restart F 100
> run 3000
> lead F
ok
> run 3000
> force C F
no quorum
> start A
> run 10000
> set F /data/key 1
ok

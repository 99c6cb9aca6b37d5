# A removal that nobody repeats ends after ten minutes, and the member gets replicas again.

> members 4
> lead A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters A 1
ABC
> late D 6000
> remove B A
a membership change is under way
> run 5000
> leaving A
B is leaving, and all groups have given it up; repeat its removal within 10 min, or it gets replicas again
> set A /:config/groups.replicas 4
ok
> lead C
ok
> run 570000
> leaving C
B is leaving, and all groups have given it up; repeat its removal within 1 min, or it gets replicas again
> group voters A 1
ACD
> run 30000
> leaving C
nobody
> group voters A 1
ABCD

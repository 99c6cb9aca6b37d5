# A removal is interrupted in each of its steps, by a crash of a leader or of all members. What was
# committed stays, and a repeated request completes the removal.

> members 5
> lead E
ok
> set E /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> set E /data/key 1
ok
> group voters A 1
ABC
> group leader A 1
A

# The leader of group 0 dies as soon as the map lists B. No successor can open a replica yet.

> late D 4000
> later remove B E
> until group leavers A 1 = B
> power E
> run 2000
> leaving A
B is leaving, and waits for 1 of the groups: group 1 is moving from A, B, C to A, C, D
> start E

# The group's leader dies as soon as it has logged the promotion of the successor.

> until group voters A 1 = ABCD
> power A
> run 100
> start A

# All lose power as soon as a leader has logged the removal of B from the group.

> until group voters C 1 = ACD
> power A
> power B
> power C
> power D
> power E
> start A
> start B
> start C
> start D
> start E
> run 5000
> lead E
ok
> leaving E
B is leaving, and all groups have given it up; repeat its removal within 10 min, or it gets replicas again
> voters E
5

# The leader of group 0 is cut off, and dies with the removal from the cluster in its log.

> later remove B E
> until voters E = 4
> cut E ABCD
> power E
> mend
> run 2000
> voters A
5
> start E
> lead A
ok
> remove B A
ok
> run 1000
> group leavers A 1
none
> group voters A 1
ACD
> set A /data/key 2
ok

# The leader of two voters is rebuilt while it has an entry that the other lacks. That entry is not
# committed, so the empty member votes for the other.

> members 2
> lead A
ok
> put A 1 10
ok
> power B
> put A 2 20
no quorum, may have been done
> disk force A
ok
> start B
> start A
> run 4000
> get A 1
10
> disk alerts A
none

# The same holds in a group of shards, whichever of the two leads it.

> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 10000
> power B
> set A /data/key 1
not the leader, may have been done
> disk force A
ok
> start B
> start A
> run 10000
> set A /data/key 2
ok
> run 10000
> power A
> set B /data/key 3
not the leader, may have been done
> disk force B
ok
> start A
> start B
> run 10000
> set B /data/key 4
ok

# Until the demotion of a third voter is committed, the other may lack what that one has helped to
# commit. The rebuild is refused, and works after its advice is followed.

> join C A
ok
> run 2000
> promote C A
ok
> lead A
ok
> put A 1 11
ok
> run 500
> stall B 2000
> later demote C A
> run 200
> voters A
2
> power B
> disk force A
conflict
> start A
> start B
> run 4000
> put A 3 30
ok
> disk force A
ok
> start A
> run 4000
> get A 1
11

# A group has released a member, and then elects a leader whose map still wants that member. The
# group's floor keeps this leader from taking the member back. Learners do not tell each other of
# newer maps.

> members 4
> lead A
ok
> set A /:config/groups.learners 1
ok
> set A /:config/groups.replicas 4
ok
> demote B A
ok
> demote C A
ok
> demote D A
ok
> set A /:shards/data {"prefix":"/data","slots":1,"groups":[1]}
ok
> run 5000
> group voters B 1
ABCD
> group leader B 1
A

# The request ends with a restart of A, so D stays in the cluster, and runs. Only B has the links
# to lead the group next.

> cut A CD
> cut C D
> later remove D A
> until group leavers B 1 = D
> restart A 1
> run 3000
> leaving A
D is leaving, and all groups have given it up; repeat its removal within 10 min, or it gets replicas again
> kill A
> mend
> run 3000
> group voters C 1
ABC
> group wanted C 1
ABCD

# B loses entries that C has, so only C can win the next election.

> until group leader C 1 = B
> stall B 5000
> set B /data/key 1
timed out, may have been done
> async set B /data/key 2
> run 100
> power B
> stall B 0
> start B
> until group leader C 1 = C
> run 3000
> group voters C 1
ABC

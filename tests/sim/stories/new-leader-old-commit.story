# A leader that has restarted does not know what is committed, and announces an old index. A member
# that starts with it has not caught up by that index, so its reads wait.

> members 3
> lead A
ok
> put A 1 10
ok
> run 1000
> kill C
> write A 20 5
ok
> run 1000
> put A 1 11
ok
> power A
> power B
> start A
> start C
> sync C 100
> until who C = none of them leads, 1 of 1 know a leader
> local C 1
11

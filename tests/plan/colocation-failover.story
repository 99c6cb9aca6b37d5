# A failover waits for the longest fence, and chooses a node that fits all.
given the setting health.failed_after is 10s
given host a
given db runs on a colocation shop memory 400 stop_timeout 10000
given app runs on a colocation shop memory 400 stop_timeout 1000 after ["db"]
given other runs on a memory 300
given host b memory 700
given host c memory 1000
given these are never apart: db app
then a failover of a would give app:nowhere other:c db:nowhere
when a client sets memory of other to 200
then a failover of a would give app:c other:c db:c
when host a is cut off
then other runs on c within 25 s
then app runs nowhere for 10 s
then app runs on c within 5 s
then the steps were -db@a,-app@a +db@c +app@c
then app came from a
then the migration of db succeeded
then the migration of app succeeded

# If no node fits all, none of them runs.
when host c is cut off
then db says for the colocation shop as a whole: b has within 40 s
then app says for the colocation shop as a whole within 1 s
then app runs nowhere for 5 s
when host a is back
then app runs on a within 5 s
when host c is back
when an operator stops other

# A service that stays holds up the others, which say so.
when a client sets without_quorum of db to stay
then the waiver of db is InEffect within 3 s
then a failover of a would give app:nowhere db:waits
when host a is cut off
then app says waits for db of its colocation, which a silent host may still run within 15 s
then db runs nowhere but on a for 40 s
when host a is back
then app runs on a within 5 s

# A host that shuts down hands all over.
when host a shuts down
then app runs on c within 10 s
then db runs on c

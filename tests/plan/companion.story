# Companions follow their partner, whether they run or not.
given host a
given host b
given db runs on a
given vip runs on a constraints [{"kind":"together-with","values":["db"]}]
given app runs on a constraints [{"kind":"together-with","values":["db"]}]
given app does not start on a
when app crashes
then app is Failed within 2 s
when 20 s pass
when an operator migrates db to b
then db runs on b within 2 s
then app runs on b within 1 s
then vip runs on b within 1 s

# A companion cannot be migrated away. That does not keep it from following.
when 1 s pass
when an operator migrates vip to a
then the migration of vip failed: db within 2 s
when an operator migrates db to a
then vip runs on a within 3 s

# The constraint is one of placement. The companion outlives a stop of its partner, and follows
# when the partner starts elsewhere.
when an operator stops db
then db is Stopped within 2 s
then vip runs on a for 5 s
when a client sets prefer of db to b
when an operator starts db
then vip runs on b within 3 s

# A failed service leaves a node where any other constraint is violated, too.
given web runs on a
given web does not start on a
when web crashes
then web is Failed within 2 s
when a client sets constraints of web to [{"kind":"not-node","values":["a"]}]
then web runs on b within 3 s

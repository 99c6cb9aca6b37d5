# A start returns to the last host, which may have the service's files, although another has more room.
given host a cpu 8000
given host b cpu 2000
given db runs on b cpu 1000
when an operator stops db
then db is Stopped within 2 s
when an operator starts db
then db runs on b within 3 s

# So does a colocation.
given web runs on b cpu 100 colocation "shop"
given cache runs on b cpu 100 colocation "shop"
when an operator stops web
when an operator stops cache
then web is Stopped within 2 s
then cache is Stopped within 2 s
when an operator starts cache
when an operator starts web
then web runs on b within 3 s
then cache runs on b within 3 s

# A host that no longer fits is not waited for.
when an operator stops db
then db is Stopped within 2 s
when an operator drains b
when an operator starts db
then db runs on a within 3 s

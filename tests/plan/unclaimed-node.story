# A node gets no service until its member has written the record. Otherwise a later member of that
# name could start the service with the token of a host that still runs it.
given host a cpu 2000
given host b cpu 8000
given a node record c without a host
when the node record of b says member 0
given web is to run command ["/web"] cpu 100
then web runs on a within 2 s
# The same holds for the target of a migration.
given host d
given the calls for web wait on a
when an operator migrates web to d
then the migration is Stopping within 2 s
when the node record of d says member 0
when web is repaired on a
then the migration of web failed: lost within 5 s
then web runs on a within 2 s

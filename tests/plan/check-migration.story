# A migration ends when the service is ready at its target, and rolls back if it does not get ready.
given host a
given host b
given web runs on a check {"command":["/probe"],"every":1000,"grace":5000}
then web is ready within 1 s
when web fails its check on b
when an operator migrates web to b
then the migration is Starting within 2 s
then the migration is Starting for 3 s
then web is not ready
when web is repaired on b
then the migration of web succeeded within 2 s
then web is ready

# The grace period ends first.
when web fails its check on a
when an operator migrates web to a
then the migration of web failed: its check fails: /probe has failed within 9 s
then web runs on b
then web is ready within 2 s

# The migration's timeout ends first.
when a client sets check of web to {"command":["/probe"],"ready_only":true}
when an operator migrates web to a
then the migration is Starting within 2 s
then the migration is Starting for 9 s
then the migration is RollingBack within 2 s
then web runs on b within 5 s
then web is ready within 2 s
then web has failed 0 times

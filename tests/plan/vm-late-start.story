# systemd performs the start on the target of a migration only after the VM was removed. The start
# fails but brings up the tap, so the host must stop the unit once more.
given host a
given host b
given the VM web runs on a
when 2 s pass
given the calls for web wait on b
when an operator migrates web to b
then the migration is Copying within 2 s
when 1 s pass
when an operator aborts the migration
then the migration of web failed: aborted within 5 s
when an operator stops the VM web
then the VM web is Stopped within 5 s
when an operator removes the VM web
when 2 s pass
then host b has no tap
given microvm@web does not start on b
then host b has a tap within 1 s
then host b has no tap within 5 s

# The same if the name is defined again meanwhile, for a VM that is not to run.
given the VM db runs on a
when 2 s pass
given the calls for db wait on b
when an operator migrates db to b
then the migration is Copying within 2 s
when 1 s pass
when an operator aborts the migration
then the migration of db failed: aborted within 5 s
when an operator stops the VM db
then the VM db is Stopped within 5 s
when an operator removes the VM db
when 2 s pass
given the VM db is to run wanted Stopped
when 2 s pass
then host b has no tap
given db does not start on b
then host b has a tap within 1 s
then host b has no tap within 5 s

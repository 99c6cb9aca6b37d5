# A host that shuts down hands over each service that has stopped. Nothing waits for its lease.
given host a
given host b
given web runs on a
given cache runs on a shared true
given the VM guest runs on a
given slow runs on a
given pinned runs on a constraints [{"kind":"node","values":["a"]}]
given slow does not stop on a
when host a shuts down
then web runs on b within 1 s
then cache runs on b within 1 s
then guest runs on b within 1 s
then web has failed 0 times
then pinned says a is shutting down
then slow runs nowhere but on a for 3 s
when slow is repaired on a
then slow runs on b within 2 s

# After the boot it takes services again.
when host a is cut off
when 40 s pass
when host a boots
then pinned runs on a within 2 s
then pinned has failed 0 times

# A migration to a host that shuts down is rolled back.
given guest is prepared slowly on a
when an operator migrates guest to a
when 1 s pass
when host a shuts down
then the migration of guest failed: lost within 2 s
then guest runs on b within 2 s

# The last host has nobody to hand over to.
when host b shuts down
then web runs nowhere for 5 s
when host a boots
then web runs on a within 2 s
then cache runs on a within 2 s

# A host knows nothing of a shared service until a migration asks it.
given host a
given host b
given web runs on a shared true
given cache runs on a shared true
when an operator migrates web to b
then web runs on b within 3 s
then the migration of web succeeded within 2 s

# So a drain ends, too.
when an operator drains a
then cache runs on b within 3 s

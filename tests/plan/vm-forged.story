# A client writes a migration where no rule checks it. The source must not send its guest there.
given host a
given host b
given host c
given the VM web runs on a
when a client puts {"service":"web","from":"a","to":"c","state":"Copying","address":"nowhere"} at /:migrations/0/x
when an operator migrates web to b
then web runs on b within 10 s
then the migration of web succeeded within 2 s

# The place for the record of a finished migration is taken. The migration ends all the same.
when a client puts {"service":"other"} at /:migrated/m2
when an operator migrates web to b
then the migration of web failed: it is also the source within 2 s

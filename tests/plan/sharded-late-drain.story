# The leader of the service's group has not seen that a drain was taken back.
given services are sharded
given host a
given host b
given web runs on a
when host b is cut off
when an operator drains a
when 1 s pass
when the records of this moment are kept
when members with the kept system records lead the services
when an operator undrains a
when host b is back
then web runs on a for 5 s
when members with all records lead the services
then web runs on a for 5 s
then the migration of web failed: the drain has ended on a

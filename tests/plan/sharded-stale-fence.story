# A leader has not seen that hosts of an earlier primary may still run any service.
given services are sharded
given host a
when 2 s pass
when the records of this moment are kept
given the cluster was recovered
when members with the kept system records lead the services
given web is to run
then web runs nowhere for 5 s

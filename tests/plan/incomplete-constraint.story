# A cluster of version 3 stores any constraint. The service says which one is wrong.
given the setting version is 3
given host a
when a client puts {"state":"Stopped","wanted":"Running","constraints":[{"kind":"apart-from","key":"db"}]} at /:services/old
then old says cannot place old: constraint 1 (apart-from) needs "values" within 3 s
when a client sets prefer of old to a
then old says constraint 1 (apart-from) for 3 s

# From version 4 on, such a constraint is refused, in a service and in a VM.
given the setting version is 4
when a client is refused {"state":"Stopped","constraints":[{"values":["a"]}]} at /:services/new
when a client is refused {"state":"Stopped","constraints":[{"kind":"node"}]} at /:services/new
when a client is refused {"state":"Stopped","constraints":[{"kind":"label-in","values":["a"]}]} at /:services/new
when a client is refused {"state":"Stopped","constraints":[{"kind":"spread","key":"zone"}]} at /:services/new
when a client is refused {"state":"Stopped","constraints":[{"kind":"max-per-node","limit":1}]} at /:services/new
when a client is refused {"state":"Stopped","constraints":[{"kind":"tolerate"}]} at /:services/old
when a client is refused {"wanted":"Stopped","constraints":[{"kind":"together-with"}]} at /:vms/guest

# The stored service can still be stopped, started and repaired.
when a client sets wanted of old to Stopped
when a client sets wanted of old to Running
when a client sets constraints of old to [{"kind":"apart-from","values":["db"]}]
then old runs on a within 5 s

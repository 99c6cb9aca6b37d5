# A cluster that is not the source has run the service on other data, with a higher token.
given host a
given host b
given mail is defined data {"path":"/s","shared":true} prefer a
when the directory /s on server is filled
when an operator starts mail
then mail runs on a within 3 s
when a backup is saved
when an operator stops mail
then mail is Stopped within 3 s
when the directory /s on b is filled
when a client sets data_accepted of mail to b
when an operator starts mail
then mail runs on b within 3 s
when the cluster is restored
when a client puts {"from_cluster":"real"} at /:config/recovered
when host a boots
when host b boots
when host a joins again
when host b joins again
when a client deletes /:config/recovered.fence
then mail says b has run it in a cluster that may be unrelated within 5 s
then mail says blixard svc data mail --accept NODE
then mail runs nowhere for 2 s

# Below cluster version 6, "reload" and "user" are a user's own keys, on which no host acts.
given the cluster has version 5
given host a
when a client puts the template /:files/conf as one
given web runs on a
when a client sets files of web to {"conf":"/:files/conf"}
when a client sets restart of web to 1
when 3 s pass
when a client sets user of web to "ann"
when a client sets reload of web to true
when a client sets ports of web to {"http":0}
when 2 s pass
when a client puts the template /:files/conf as two
when 5 s pass
then web has on a 2 starts 0 updates and 0 refusals

# Its reports keep them.
when web crashes on a
then web has failed 1 times within 2 s
then web runs on a within 5 s
then the record of web has "user":"ann"
then the record of web has "reload":true
then the record of web has "ports":{"http":0}

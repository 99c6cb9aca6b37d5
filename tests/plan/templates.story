# The host fills a template, and keeps it current. The unit is not restarted for that.
given host a
given host b
given host c
when an operator deploys app with copies 2 program /v1 ports {"admin":81,"http":80}
then version 1 of app is Complete within 5 s
when a client puts hello at /:files/word
when a client puts version 1 of the secret pw as x
when a client puts the template /:files/list as {{value word}}:{{port own}}:{{value pw}} {{range app http}}{{endpoint}} {{else}}none{{end}}
when an operator deploys lb with copies each-node program /lb ports {"own":90,"spare":"auto"} secrets {"pw":"pw"} files {"list":"/:files/list","word":"/:files/word"} file_options {"list":"template"}
then version 1 of lb is Complete within 5 s
then lb has on c the files hello:90:$pw$ a:80 b:80
when an operator deploys app with copies 3
then lb has on c the files hello:90:$pw$ a:80 b:80 c:80 within 2 s
then lb has on a the files hello:90:$pw$ a:80 b:80 c:80
then the last version of lb is 1 for 10 s
then nothing is written for 10 s
then lb has on a 1 starts 1 updates and 0 refusals

# Each balancer has dropped a copy before it stops, and a restarted member goes on with that.
when the member of b restarts
when 5 s pass
when an operator deploys app with program /v2
then each endpoint of lb has a running app for 30 s
then version 2 of app is Complete
then lb has on b the files hello:90:$pw$ a:80 b:80 c:80
then the last version of lb is 1

# A host that is cut off keeps its file, and the others leave its copy out.
when host c is cut off
then lb has on a the files hello:90:$pw$ a:80 b:80 within 20 s
then lb has on c the files hello:90:$pw$ a:80 b:80 c:80 for 40 s
when host c is back
then the copies of app are a:/v2 b:/v2 c:/v2 within 60 s

# So does a host whose replica is not confirmed, although it has seen the change.
when 15 s pass
when the replica of a is outdated
when an operator deploys app with copies 0
then lb has on b the files hello:90:$pw$ none within 5 s
then lb has on a the files hello:90:$pw$ a:80 b:80 c:80 for 5 s
when the replica of a is current
then lb has on a the files hello:90:$pw$ none within 1 s

# A template with a mistake fails its version before any copy stops. The good one stays current.
when a client puts the template /:files/list as {{value other}}
then the rollout of lb says /:files/list:1: have no "other" within 2 s
then version 2 of lb is Failed within 10 s
when an operator deploys app with copies 1
then lb has on b the files hello:90:$pw$ a:80 within 5 s
then lb.2 was started 1 times

# A refused file stays refused, however often the service crashes before its host could test it again.
given host a
given host b
given host c
when an operator deploys app with copies 1 program /v1 ports {"http":80}
when a client puts the template /:files/conf as one {{range app}}{{instance}} {{end}}
given web runs on b
when a client sets files of web to {"conf":"/:files/conf"}
when a client sets file_options of web to {"conf":"template"}
when a client sets reload of web to true
when a client sets restart of web to 1
then web has on b the files one app.1 within 3 s
when a client puts the template /:files/conf as refused {{range app}}{{instance}} {{end}}
then the reload of web says it refuses the files within 1 s
when the replica of b is outdated
when web crashes on b
then web has failed 1 times within 2 s
then web runs on b within 5 s
when web crashes on b
then web has failed 2 times within 2 s
then web runs on b within 10 s
then web has on b the files one app.1
when the replica of b is current
then the reload of web says it refuses the files for 2 s

# A restarted member still has the good template, for the endpoints and for the next crash.
when the member of b restarts
when an operator deploys app with copies 2
then web has on b the files one app.1 app.2 within 3 s
when the member of b restarts
when web crashes on b
when an operator deploys app with copies 1
then web has on b the files one app.1 within 20 s
then web runs on b within 20 s
then the reload of web says it refuses the files within 3 s

# If the saved template is lost, it says so beside the refusal.
when the member of b restarts without its saved sources
then the reload of web says not kept current within 3 s
then the reload of web says it refuses the files
then web has on b the files one app.1
when a client puts the template /:files/conf as two {{range app}}{{instance}} {{end}}
then web has on b the files two app.1 within 1 s
then the reload of web is sound within 1 s

# A service with "reload" takes a changed file without a restart.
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
when a client puts the template /:files/conf as two {{range app}}{{instance}} {{end}}
then web has on b the files two app.1 within 1 s
then web needs no restart within 1 s
then web has on b 2 starts 1 updates and 0 refusals

# It keeps its file if it refuses the new one, which is not tried again. Endpoints still reach it.
when a client puts the template /:files/conf as refused {{range app}}{{instance}} {{end}}
then the reload of web says it refuses the files within 1 s
when an operator deploys app with copies 2
then web has on b the files two app.1 app.2 within 2 s
when 20 s pass
then nothing is written for 30 s
then web has on b 2 starts 2 updates and 1 refusals

# After a crash it starts with the file that has worked.
when web crashes on b
then web has failed 1 times within 2 s
then web runs on b within 5 s
then web has on b the files two app.1 app.2
then the reload of web says it refuses the files within 2 s

# So it is with a mistake in the template. A good one ends the report.
when a client puts the template /:files/conf as {{instanse}}
then the reload of web says /:files/conf:1 within 1 s
when a client puts the template /:files/conf as three
then web has on b the files three within 1 s
then the reload of web is sound within 1 s
then web needs no restart

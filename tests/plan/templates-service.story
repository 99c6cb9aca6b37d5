# A service keeps the template that it has started with, and its host keeps that current.
given host a
given host b
given host c
when an operator deploys app with copies 1 program /v1 ports {"http":80}
when a client puts the template /:files/list as {{range app}}{{instance}} {{end}}
given web runs on b
when a client sets files of web to {"list":"/:files/list"}
when a client sets file_options of web to {"list":"template"}
when a client sets restart of web to 1
then web has on b the files app.1 within 3 s
when a client puts the template /:files/list as {{range app}}{{instanse}} {{end}}
then web needs a restart within 1 s
when an operator deploys app with copies 2
then web has on b the files app.1 app.2 within 2 s

# The mistake does not replace the file at a crash either.
when web crashes on b
then web has failed 1 times within 2 s
then web runs on b within 5 s
then web has on b the files app.1 app.2
then web needs a restart within 1 s

# A restarted member still has that template.
when the member of b restarts
when an operator deploys app with copies 3
then web has on b the files app.1 app.2 app.3 within 3 s
then the reload of web is sound
then web needs a restart within 1 s

# If the saved template is lost, it says so.
when the member of b restarts without its saved sources
then the reload of web says restart it within 3 s
when a client puts the template /:files/list as {{range app}}{{instance}} {{end}}
then the reload of web is sound within 1 s
when an operator deploys app with copies 1
then web has on b the files app.1 within 2 s

# A file that the host cannot put in place is reported, and tried again with growing pauses.
when a client puts the template /:files/list as {{range app}}{{instance}} {{else}}refused{{end}}
then web needs a restart within 1 s
when a client sets restart of web to 2
then web needs no restart within 2 s
when an operator deploys app with copies 0
then the reload of web says it refuses the files within 2 s
then web has on b the files app.1
when 5 s pass
then nothing is written for 30 s
then web has on b 4 starts 3 updates and 6 refusals
when an operator deploys app with copies 1
then the reload of web is sound within 2 s

# With "reload", the copies of a deployment take a changed file one by one, and are not replaced.
given host a
given host b
given host c
when an operator deploys app with copies 1 program /v1 ports {"http":80}
when a client puts the template /:files/conf as one {{range app}}{{instance}} {{end}}
when an operator deploys lb with copies each-node program /lb files {"conf":"/:files/conf"} file_options {"conf":"template"} reload true
then version 1 of lb is Complete within 5 s
when a client puts the template /:files/conf as two {{range app}}{{instance}} {{end}}
then lb has on b the files two app.1 within 2 s
then lb has on c the files one app.1
then version 2 of lb is Complete within 60 s
then lb has on a the files two app.1
then lb has on a 1 starts 1 updates and 0 refusals
when 20 s pass
then nothing is written for 10 s

# A file that the first copy refuses reaches no other host. Endpoints still reach all of them.
when a client puts the template /:files/conf as refused {{range app}}{{instance}} {{end}}
then version 3 of lb is Failed within 5 s
then version 4 of lb is Complete within 10 s
when an operator deploys app with copies 2
then lb has on b the files two app.1 app.2 within 2 s
when 60 s pass
then lb has on b 1 starts 2 updates and 1 refusals
then lb has on c 1 starts 2 updates and 0 refusals
then lb has on a 1 starts 2 updates and 0 refusals
then the reload of lb.3 is sound

# A member that restarts during a rollout reloads in its turn.
when a client puts the template /:files/conf as three {{range app}}{{instance}} {{end}}
then lb has on b the files three app.1 app.2 within 2 s
when the member of c restarts
when the member of b restarts
then lb has on a the files three app.1 app.2 within 60 s
then lb has on c 1 starts 3 updates and 0 refusals
then lb has on b 1 starts 3 updates and 1 refusals

# Any other change still replaces the copies.
when an operator deploys lb with program /lb2
then the copies of lb are a:/lb2 b:/lb2 c:/lb2 within 90 s

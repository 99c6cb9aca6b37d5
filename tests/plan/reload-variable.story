# A reload cannot change a variable. So that takes a restart, and any other change does not.
given host a
when a client puts version 1 of the secret db as one
when a client puts version 1 of the secret key as one
when a client puts the template /:files/conf as one
given web runs on a command ["/web"] secrets {"DB":"db","key":"key"} secret_env ["DB"] files {"conf":"/:files/conf"} file_options {"conf":"template"} reload true
when a client puts the template /:files/conf as two
then web has on a the files two within 2 s
when a client puts version 2 of the secret key as two
then web needs no restart for 2 s
when a client puts version 2 of the secret db as two
then web needs a restart within 2 s
when the member of a restarts
then web needs a restart for 10 s
then web has on a 1 starts 1 updates and 0 refusals
when a client sets restart of web to 1
then web needs no restart within 3 s
when a client puts the template /:files/conf as three
then web has on a the files three within 2 s
then web needs no restart

# The copies of a deployment are replaced for a variable alone.
when an operator deploys lb with copies 1 program /lb secrets {"DB":"db","key":"key"} secret_env ["DB"] files {"conf":"/:files/conf"} file_options {"conf":"template"} reload true
then version 1 of lb is Complete within 20 s
when a client puts version 3 of the secret key as three
then version 2 of lb is Complete within 20 s
then lb has on a 1 starts 0 updates and 0 refusals
when a client puts version 3 of the secret db as three
then version 3 of lb is Complete within 30 s
then lb has on a 2 starts 0 updates and 0 refusals
when a client puts the template /:files/conf as four
then version 4 of lb is Complete within 20 s
then lb has on a 2 starts 1 updates and 0 refusals

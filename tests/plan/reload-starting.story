# A reload waits until the run is ready, because its signal would end a program that is starting.
given host a
when a client puts the template /:files/conf as one
given web runs on a check {"command":["/probe"],"every":1000,"grace":20000,"ready_only":true}
when web fails its check on a
when a client sets files of web to {"conf":"/:files/conf"}
when a client sets file_options of web to {"conf":"template"}
when a client sets reload of web to true
when a client sets restart of web to 1
then web has on a the files one within 3 s
when a client puts the template /:files/conf as two
when 12 s pass
then web has on a 2 starts 0 updates and 0 refusals
when web is repaired on a
then web has on a the files two within 3 s
then the reload of web is sound

# A run that was ready may fail its check for its outdated files.
when web fails its check on a
then web is not ready within 4 s
when a client puts the template /:files/conf as three
then web has on a the files three within 1 s

# So may one that has outlived its grace.
when a client sets restart of web to 2
when 2 s pass
when a client puts the template /:files/conf as four
when 15 s pass
then web has on a the files three
then web has on a the files four within 5 s
then web has on a 3 starts 3 updates and 0 refusals

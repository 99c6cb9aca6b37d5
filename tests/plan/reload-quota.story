# Without kept contents, a put still reaches the copies at the pace of a rollout.
given host a
given host b
given host c
when a client puts 30000 bytes at /:files/conf
given the setting quota.bytes is 55000
when an operator deploys lb with copies each-node program /lb files {"conf":"/:files/conf"} reload true
then version 1 of lb is Complete within 15 s
then lb keeps nothing
when a client puts the template /:files/conf as two
then lb has on a the files two within 2 s
then lb has on c 1 starts 0 updates and 0 refusals
then version 2 of lb is Complete within 60 s
then lb has on c 1 starts 1 updates and 0 refusals

# A version that cannot keep its contents replaces the copies.
when a client puts 30000 bytes at /:files/conf
then version 3 of lb is Complete within 90 s
then lb has on a 2 starts 1 updates and 0 refusals
then the last version of lb is 3 for 10 s

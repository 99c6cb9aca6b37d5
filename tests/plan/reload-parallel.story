# A failed reload ends the rollout, also if another copy has its turn at that moment.
given host a
given host b
given host c
when a client puts the template /:files/conf as one
when an operator deploys lb with copies each-node program /lb files {"conf":"/:files/conf"} reload true
then version 1 of lb is Complete within 5 s
when the replica of a is outdated
when a client puts the template /:files/conf as refused
when 3 s pass
when an operator deploys lb with paused true
when the replica of a is current
then lb has on a 1 starts 0 updates and 1 refusals within 2 s
when 1 s pass
when an operator deploys lb with paused false parallel 2
then version 2 of lb is Failed within 2 s
then version 3 of lb is Complete within 30 s
then lb has on b 1 starts 0 updates and 0 refusals
then lb has on c 1 starts 0 updates and 0 refusals

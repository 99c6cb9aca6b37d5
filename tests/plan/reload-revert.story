# A copy that fails to reload the contents of a complete version is replaced.
given host a
given host b
given host c
when a client puts the template /:files/conf as refused only by a reload
when an operator deploys lb with copies each-node program /lb files {"conf":"/:files/conf"} reload true
then version 1 of lb is Complete within 5 s
when a client puts the template /:files/conf as two
then lb has on a the files two within 2 s
when an operator rolls lb back to 1
then version 3 of lb is Complete within 90 s
then lb has on a the files refused only by a reload
then lb has on b the files refused only by a reload
then lb has on c the files refused only by a reload
when 20 s pass
then nothing is written for 10 s

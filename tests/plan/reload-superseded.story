# Newer contents supersede a reload in progress, so the older ones reach no further copy.
given host a
given host b
given host c
when a client puts the template /:files/conf as one
when an operator deploys lb with copies each-node program /lb files {"conf":"/:files/conf"} reload true healthy_for 10000 deadline 60000
then version 1 of lb is Complete within 15 s
when a client puts the template /:files/conf as half
then lb has on a the files half within 2 s
when 2 s pass
when a client puts the template /:files/conf as whole
then version 2 of lb is Superseded within 2 s
then lb has on a the files whole within 2 s
then lb has on b the files one
then version 3 of lb is Complete within 60 s
then lb has on a 1 starts 2 updates and 0 refusals
then lb has on b 1 starts 1 updates and 0 refusals
then lb has on c 1 starts 1 updates and 0 refusals
then lb has on c the files whole

# Puts that never pause still reach the last copy: after 16 versions in a row, one runs to its end.
when a client puts the template /:files/conf as v4
when 2 s pass
when a client puts the template /:files/conf as v5
when 2 s pass
when a client puts the template /:files/conf as v6
when 2 s pass
when a client puts the template /:files/conf as v7
when 2 s pass
when a client puts the template /:files/conf as v8
when 2 s pass
when a client puts the template /:files/conf as v9
when 2 s pass
when a client puts the template /:files/conf as v10
when 2 s pass
when a client puts the template /:files/conf as v11
when 2 s pass
when a client puts the template /:files/conf as v12
when 2 s pass
when a client puts the template /:files/conf as v13
when 2 s pass
when a client puts the template /:files/conf as v14
when 2 s pass
when a client puts the template /:files/conf as v15
when 2 s pass
when a client puts the template /:files/conf as v16
when 2 s pass
when a client puts the template /:files/conf as v17
when 2 s pass
when a client puts the template /:files/conf as v18
when 2 s pass
when a client puts the template /:files/conf as v19
when 2 s pass
when a client puts the template /:files/conf as v20
when 2 s pass
when a client puts the template /:files/conf as v21
when 2 s pass
then lb has on c the files whole
then lb has on c the files v20 within 30 s
then lb has on c the files v21 within 60 s
then lb has on c 1 starts 3 updates and 0 refusals
when 30 s pass
then nothing is written for 10 s

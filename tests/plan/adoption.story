# An adopted unit keeps running, and needs no other node.
given host a
given host b
given host c
given the unit of web was started by hand on a
when host c is cut off
given web is defined wanted Running state Unknown owner a node a seen_node a
then web runs on a within 2 s
then the guest of web has booted 0 times
when host c is back

# The operator names the wrong node. That is a first start, which waits for the real copy.
given the unit of db was started by hand on b
given db does not stop on b
given db is defined wanted Running state Unknown owner a node a seen_node a cpu 1
then db says waits for b within 3 s
then db runs nowhere but on b for 10 s
when db is repaired on b
then db runs on a within 3 s

# A host that may not touch the unit cannot fence it, so its loss starts no second copy.
given the unit of mail was started by hand on c
given mail is forbidden on c
given mail is defined wanted Running state Unknown owner c node c seen_node c
when 3 s pass
when host c is cut off
then mail says waits for c within 60 s
then mail runs nowhere but on c for 30 s

# An adopted unit that its host has bound to the guard fails over like any other.
when host a is cut off
then web runs on b within 60 s

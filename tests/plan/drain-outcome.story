# The node's record says what has become of its drain.
given host a
given web runs on a
when an operator drains a
then the node record of a has "drain_result":"Failed" within 2 s
then nothing is written for 10 s
when an operator undrains a
then the node record of a has "drain_result":"Overruled" within 2 s

# A drain that has failed goes on when it can. It is done only when the old instance has stopped.
given host b
given web does not stop on a
when an operator drains a
then the node record of a has "drain_result":"Pending" within 2 s
then the node record of a has "drain_result":"Pending" for 3 s
when web is repaired on a
then web runs on b within 20 s
then the node record of a has "drain_result":"Done" within 3 s

# A failed node is empty once it has lost its services, although these find no other node.
when host b is cut off
when an operator gives b up
when an operator drains b
then the node record of b has "drain_result":"Done" within 40 s
then web runs nowhere

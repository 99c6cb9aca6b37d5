# A member may not claim a node's record while a service may run there. So a node that loses its
# member while an adoption waits does not get the service.
given host a
given host b
given the unit of web was started by hand on a
when no status of web arrives on a
given web is defined wanted Running state Unknown owner a node a seen_node a
when 1 s pass
when the node record of a says member 0
when web is repaired on a
then web runs on b within 3 s

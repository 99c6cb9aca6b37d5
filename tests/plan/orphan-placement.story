# A client has deleted a service, but not its placement. The leader deletes that, and leaves one
# that a client wrote for a service of its own.
given host a
when a client puts {"node":"a"} at /:placement/mine
given web runs on a
when an operator stops web
then web is Stopped within 3 s
when a client puts {"node":"a","epoch":7} at /:placement/web
when a client deletes /:services/web
then web has no placement within 2 s
then mine has a placement for 3 s

# A refused adoption has no token, so its placement would pass for a client's own.
given host b
when host b is cut off
when a client puts {"node":"a"} at /:placement/db
given db is defined wanted Running state Unknown owner a node a seen_node a
then db says waits for b within 3 s
then db has no placement for 2 s

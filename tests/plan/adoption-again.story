# A service is removed, and adopted again with another address. Its host confirms the adoption,
# although it still watches the former address.
given host a
given web runs on a address 10.0.0.1/24
when an operator stops web
then web is Stopped within 3 s
when a client deletes /:services/web
given the unit of web was started by hand on a
given web is defined wanted Running state Unknown owner a node a seen_node a address 10.0.0.2/24
then web runs on a within 3 s

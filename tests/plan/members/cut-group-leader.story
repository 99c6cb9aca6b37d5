# The leader of a group fails its services over, by its own replica of group 0. So it hands over if it
# does not reach the leader of group 0, although it cannot get the map that says so. n1 leads the group.
given services are sharded
given web runs on n1 as {"stop_timeout":1000}
when n2 becomes the leader
when 15000 ms pass
when the link between n1 and n2 is cut
then web is ready on another host than n1 within 33 s

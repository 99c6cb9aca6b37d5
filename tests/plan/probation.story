# A host that loses its lease again gives up what may move, and keeps the rest.
given host a
when the directory /d on a is filled
given web runs on a
given cache runs on a shared true
given db runs on a data {"path":"/d"}
given stays runs on a without_quorum "stay"
given kept runs on a
when a client sets maintenance of kept to true
given host b
when 15 s pass

# A single lapse costs nothing.
when host a is cut off
when 7 s pass
when host a is back
then web runs on a within 3 s
then web runs on a for 20 s
then cache runs on a
then the node record of a has "probation":"Warned"

when host a is cut off
then the node record of a has "probation":"Flapping" within 7 s
then cache has a copy on b within 1 s
then web runs nowhere for 1 s
when host a is back
then web runs on b within 3 s
then db runs on a within 3 s
then cache runs on b
then the node record of a has "probation":"Recovering" within 2 s
then stays runs on a for 5 s
then kept runs on a
then web came from a

# It gets a service only if no other node fits, or if an operator says so.
when an operator stops db
when an operator starts db
then db runs on a within 3 s
when an operator migrates web to a
then web runs on a within 3 s
then web runs on a for 5 s
when an operator stops web
then web runs nowhere within 2 s
when 2 s pass
when an operator starts web
then web runs on b within 3 s

# The probation ends after ten times health.failed_after, and so does a warning.
then the node record of a has "probation":"Recovering" for 270 s
then the node record of a lacks "probation" within 30 s
when host b is cut off
when 7 s pass
when host b is back
then the node record of b has "probation":"Warned" for 295 s
then the node record of b lacks "probation" within 10 s
when host b is cut off
when 7 s pass
when host b is back
then web runs on b within 3 s
then web runs on b for 10 s

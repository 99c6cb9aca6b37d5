# A floating address follows the carrier.
given host a
given host b
given db runs on a address "10.0.0.50/24"

# A flap moves nothing.
when host a loses its carrier
then db is ready for 2 s
when host a gets its carrier
then db runs on a for 10 s
then db is ready

when host a loses its carrier
then db is not ready within 4 s
then db runs on b within 2 s
then db is ready within 1 s

# While no host has one, the service runs on, and says why it is not ready.
when host b loses its carrier
then db says has no carrier within 4 s
then db runs on b for 30 s
then nothing is written for 10 s

# A drain finds no target either.
when an operator drains b
then db runs on b for 5 s
when an operator undrains b

# The links of one switch return together, but not at one instant.
when host a gets its carrier
when 3 s pass
when host b gets its carrier
then db is ready within 1 s
then db runs on b for 20 s
then host a reports no unit

# A host whose link has been back for a while gets the service.
when host a loses its carrier
when host b loses its carrier
when 10 s pass
when host a gets its carrier
then db runs on a within 7 s

# A new service avoids the dead link, although that host has more room.
given web is defined address "10.0.0.51/24" cpu 10
when 1 s pass
when an operator starts web
then web runs on a within 3 s

# A check that fails for the link restarts nothing.
given api runs on a address "10.0.0.52/24" check {"command":["/probe"],"every":500,"restart_after":5000}
then api is ready within 3 s
when host a loses its carrier
when api fails its check on a
then api has failed 0 times for 30 s

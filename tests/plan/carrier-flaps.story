# A link that keeps flapping is a dead link, although no single loss lasts 3 s.
given host a
given host b
given db runs on a address "10.0.0.50/24"

# Losses with a steady carrier between them do not add up.
when host a loses its carrier
then db is ready for 2 s
when host a gets its carrier
then db is ready for 6 s
when host a loses its carrier
then db is ready for 2 s
when host a gets its carrier
then db runs on a for 1 s

when host a loses its carrier
then db runs on b within 2 s
when host a gets its carrier
then db runs on b for 10 s

# The links of a switch that starts flap together.
when host a loses its carrier
when host b loses its carrier
when 2 s pass
when host a gets its carrier
when host b gets its carrier
when 1 s pass
when host b loses its carrier
when 2 s pass
when host b gets its carrier
then db runs on b for 20 s
then db is ready

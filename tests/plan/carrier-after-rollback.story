# A failed migration delays a drain for 30 s, but not a service on a dead link.
given host a
given host b
given db runs on a address "10.0.0.50/24"
given db does not start on b
when an operator drains a
when 5 s pass
then db is ready within 5 s
when an operator undrains a
when db is repaired on b
then db runs on a for 1 s
when host a loses its carrier
then db runs on b within 6 s

# If the move off a dead link fails, another host gets its turn.
given host c
when host a gets its carrier
given db does not start on a
when 10 s pass
when host b loses its carrier
then db runs on c within 15 s

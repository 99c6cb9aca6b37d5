# A shared service needs no lease. It stays on a host without one while no other host fits.
given the setting health.failed_after is 10s
given host a
given host b
given web runs on a shared true
when an operator drains b
when host a cannot write its hold
then web runs on a for 30 s
then host a has the status Failed

# The old instance stops only when the new one is ready.
given web does not start on b
when an operator undrains b
then web is Failed within 5 s
then web has a copy on a for 10 s
when web is repaired on b
then web runs on b within 60 s

# An operator still stops it.
when host b cannot write its hold
when 15 s pass
when an operator stops web
then web runs nowhere within 2 s

# The clock of the client that asks for a migration does not count.
given host a
given host b
given web runs on a
when an operator whose clock is slow migrates web to b
then the migration of web succeeded within 5 s

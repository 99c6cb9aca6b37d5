# The clock of a group's only voter is two days ahead. All groups must still have one time, or this
# group would refuse each new session as expired.

> members 3
> lead B
ok
> set B /:config/groups.replicas 1
ok
> set B /:shards/sim {"prefix":"/sim","slots":1,"groups":[1]}
ok
> run 3000
> group voters A 1
A
> cut A BC
> clock A 48
> restart A 1
> mend
> run 5000
> set B /plain 1
ok
> put B 1 10
ok

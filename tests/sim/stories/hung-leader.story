# The leader's disk hangs. It commits on the disks of its followers, and then hands over. It goes on
# forwarding writes, although it cannot store the new term.

> members 3
> lead A
ok
> stall A 60000
> put B 1 10
ok
> who A
one of them leads, 1 of 1 know a leader
> run 2500
> who A
none of them leads, 1 of 1 know a leader
> disk speeds B
A hung, B ok, C ok
> put A 1 11
ok
> get C 1
11
> margin B
0
> transfer A B
busy
> disk ready A
its disk hangs

# Its disk comes back.
> run 72000
> disk speeds B
A ok, B ok, C ok
> local A 1
11
> margin B
1
> lead A
ok

# An operator's transfer from a leader whose disk has just hung is answered.
> stall A 20000
> transfer C B
ok
> who C
one of them leads, 1 of 1 know a leader

# A member that ends while its disk hangs does not count as sound for that.
> run 2500
> kill A
> run 100
> disk speeds B
A hung, B ok, C ok

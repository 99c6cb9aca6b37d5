# A leader whose snapshot is late lets another member lead. If that recurs, its pauses grow.
# Otherwise leadership would circle among members that are all too slow, and no fence would pass.

> members 3
> lead A
ok
> late A 1500
> fill A 4 60
ok
> who A
none of them leads, 1 of 1 know a leader
> run 2000
> lead A
ok
> late A 1500
> fill A 4 60
ok
> who A
none of them leads, 1 of 1 know a leader
> run 5000
> lead A
ok
> late A 1500
> fill A 4 60
ok
> who A
none of them leads, 1 of 1 know a leader

# Now the pause is 64 election timeouts. The writes wait instead.
> run 5000
> lead A
ok
> late A 1500
> fill A 4 60
ok
> who A
one of them leads, 1 of 1 know a leader

# After a quiet time the pause is short again.
> run 100000
> late A 1500
> fill A 4 60
ok
> who A
none of them leads, 1 of 1 know a leader
> run 2000
> lead A
ok
> late A 1500
> fill A 4 60
ok
> who A
none of them leads, 1 of 1 know a leader

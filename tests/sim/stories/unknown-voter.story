# A member has missed a promotion, and the new voter leads.

> members 3
> lead A
ok
> join D A
ok
> run 500

# C hears only D and B. B vouches for D at once.
> cut C ABD
> promote D A
ok
> lead D
ok
> mend
> cut C A
> voters C
3
> run 2000
> voters C
4
> mend
> lead A
ok
> demote D A
ok
> demote C A
ok
> run 500

# Only A and D have the promotion, and A is gone. Nobody can vouch for D, but B needs it.
> later promote D A
> cut A B
> run 3000
> voters D
3
> voters B
2
> kill A
> mend
> run 15000
> put B 1 10
ok
> start A
> settle
all have the same

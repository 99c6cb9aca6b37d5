# B and C reach the leader, but not each other. The health promises no failure, and rightly so.

> members 3
> lead A
ok
> run 1000
> margin B
1
> cut B C
> run 16000
> margin B
0

# The margin returns with the link, and a new leader knows that at once.

> mend
> run 5000
> margin B
1
> lead C
ok
> margin B
1
> cut A B
> run 16000
> margin A
0
> kill C
> run 5000
> who AB
none of them leads, 0 of 2 know a leader

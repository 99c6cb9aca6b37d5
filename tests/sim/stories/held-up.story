# The leader stands still for an election timeout. When it goes on, it does not take that time for
# silence of the others, and leads on.

> members 3
> lead B
ok
# With libraft 0.22, that holds only after two election timeouts as the leader (raft/guard_turn.c).
> run 600
> pause B 300
> run 1000
> who B
one of them leads, 1 of 1 know a leader

# The same if all hosts stand still, as guests of one machine do.

> pause A 2000
> pause B 2000
> pause C 2000
> run 3000
> who B
one of them leads, 1 of 1 know a leader

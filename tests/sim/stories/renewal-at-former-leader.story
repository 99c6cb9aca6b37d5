# A renewal is on its way to a leader, and does not arrive. It goes to the next leader at once, and
# not only when the former one is silent. Behind a lossy link, that one never is.

> members 3
> lead A
ok
> grant A 7 1000
ok
> mute C A
> async keep C 7
> transfer B A
ok
> run 30
> cut C AB
> result
ok

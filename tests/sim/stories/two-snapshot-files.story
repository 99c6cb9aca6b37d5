# The leader changes while a member fetches its snapshot. The next leader has a file of the same
# state and name, with other bytes. The member must not record that manifest for the fetched file.

> members 5
> lead A
ok
> kill C
> write A 20 3
ok
> run 200

# A takes a snapshot of the quiet log. B takes its own after a change of the members.

> kill B
> run 10000
> start B
> late B 3000
> run 500
> demote E A
ok
> run 10000

> start C
> fetching C
it is half way
> late C 100
> transfer B A
ok
> settle
all have the same
> restart C 1
> settle
all have the same

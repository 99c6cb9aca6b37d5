# A unit ends while a new member binds it. That call must not start it on a directory that is gone.
given host a
when the directory /d on a is filled
given db runs on a data {"path":"/d"}
given the calls for db wait on a
when the member of a restarts
when 1 s pass
when db crashes
when the directory /d on a is wiped
when db is repaired on a
then db says /d on a is empty within 20 s
then db was started 1 times

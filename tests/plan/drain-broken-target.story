# The start fails on the target that placement prefers. The next try goes to another node that fits.
given host a
given host b cpu 64000
given host c cpu 500
given host d
given web runs on a cpu 1000
given web does not start on b
when an operator drains a
then the migration of web failed: Failed to start within 10 s
then web runs on a within 10 s
then web runs on d within 40 s

# Where all fail, the targets take turns, so one that is repaired gets the service.
given db runs on d cpu 1000
given db does not start on a
given db does not start on b
when an operator undrains a
when an operator drains d
then the migration of db failed: Failed to start within 10 s
when 40 s pass
when db is repaired on a
then db runs on a within 70 s

# A colocation does the same as a whole.
given host e cpu 128000
given app runs on a cpu 1000 colocation shop
given cache runs on a cpu 1000 colocation shop
given cache does not start on e
when an operator stops db
when an operator drains a
then the migration of app failed: Failed to start within 10 s
then app runs on b within 50 s
then cache runs on b within 5 s

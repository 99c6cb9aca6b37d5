# A package stops its unit, replaces the program, and skips the start of a disabled unit.
given host a
given host b
given db runs on a failures_max 1
when an upgrade begins on a
when db is stopped by hand on a
then db says package upgrade within 1 s
then db runs nowhere for 20 s
when the member of a restarts
then db runs nowhere for 20 s
when the upgrade on a ends
then db runs on a within 1 s
then db is ready within 1 s
then db has failed 0 times
then db was started 2 times

# A new library under a service that has not stopped is only reported.
when 10 s pass
when an upgrade begins on a
when 10 s pass
when the upgrade on a ends
when the program of db is replaced on a
then the report of a has "replaced":"/usr/bin/db" within 1 s
then db was started 2 times for 5 s
when a client sets restart of db to 1
then db was started 3 times within 2 s
then host a reports no unit within 2 s

# A crash is no stop by a package. The start that follows comes early, so the host repeats it.
given web runs on b
when an upgrade begins on b
when web crashes
then web was started 2 times within 3 s
then web has failed 1 times
when the program of web is replaced on b
then web was started 2 times for 20 s
when the upgrade on b ends
then web was started 3 times within 2 s
then web was started 3 times for 10 s

# Likewise after a stop by a tool that the host does not know.
given cache runs on b shared true
when cache is stopped by hand on b
then cache was started 2 times within 3 s
when 5 s pass
when the program of cache is replaced on b
then cache was started 3 times within 2 s

# An operator need not wait for the package manager.
when an upgrade begins on a
when db is stopped by hand on a
then db says package upgrade within 1 s
when a client sets restart of db to 2
then db runs on a within 2 s

# Nor is an end by the kernel or by systemd a stop by a package. A stop that takes too long is one.
given big runs on a
given stuck runs on a
given slow runs on a
when big is ended with the result oom-kill on a
when stuck is ended with the result watchdog on a
when slow is ended with the result timeout on a
then big was started 2 times within 3 s
then big has failed 1 times
then stuck was started 2 times within 3 s
then slow says package upgrade within 1 s

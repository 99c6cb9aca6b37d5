# A service joins a colocation in the middle of its own migration. The target does not get it.
given host a
given host b
given host c
given db runs on c colocation shop
given app runs on a
given app does not stop on a
when an operator migrates app to b
then the migration is Stopping within 2 s
when a client sets colocation of app to shop
when app is repaired on a
then the migration of app failed: its colocation has changed within 5 s
then app runs on c within 5 s
then app was started 2 times
then app has no reservation

# Nor does the source get it back.
given web runs on a check {"command":["/probe"],"every":1000,"grace":5000}
when web fails its check on b
when an operator migrates web to b
then web has a copy on b within 3 s
when a client sets colocation of web to shop
when an operator aborts the migration
then the migration of web failed: aborted within 5 s
then web runs on c within 5 s
then web was started 3 times

# The same holds if it changes over from a colocation that is being migrated.
given one runs on a colocation pair check {"command":["/probe"],"every":1000,"grace":5000}
given two runs on a colocation pair after ["one"]
when one fails its check on b
when an operator migrates one to b
then one has a copy on b within 3 s
given these are never apart: db two
when a client sets colocation of two to shop
when one is repaired on b
then two runs on c within 10 s
then the migration of one failed: its colocation has changed within 1 s
then one is Running within 1 s
then db was started 1 times

# Local data stays at the source.
given files is defined data {"path":"/d"} prefer a
when the directory /d on a is filled
when an operator starts files
then files is Running within 3 s
given cache runs on a colocation store
when an operator migrates files with its data to b
then the migration is Stopping within 6 s
given these are never apart: cache files
when a client sets colocation of files to store
then the migration of files failed: its colocation has changed within 5 s
then files runs on a within 5 s
then the directory /d on a is current

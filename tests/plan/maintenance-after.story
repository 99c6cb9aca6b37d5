# A start that waits for another service goes on in a maintenance, as any other start does.
given host a
given db is defined
given app is to run after ["db"]
then app says waits for db within 3 s
when a client sets maintenance of app to true
when 2 s pass
when an operator starts db
then app runs on a within 5 s
then app has no explanation within 1 s

# A restart after a crash does not, so the record no longer says that it waits.
when a client sets maintenance of app to false
when an operator stops db
when 2 s pass
when app crashes
then app says waits for db within 5 s
when a client sets maintenance of app to true
when an operator starts db
then app runs nowhere for 10 s
then app has no explanation
when a client sets maintenance of app to false
then app runs on a within 5 s

# A service that fails too often takes the others to another node.
given host a
given db runs on a colocation shop
given app runs on a colocation shop after ["db"] failures_max 2
given these are never apart: db app
given app does not start on a
when app crashes
then db runs on a for 10 s
given host b
then app has a copy on b within 5 s
then db runs on b
when app is repaired on a

# It stays while another one is in maintenance.
when a client sets maintenance of db to true
given app does not start on b
when app crashes
then db runs on b for 60 s
then app is Failed
when a client sets maintenance of db to false
then app has a copy on a within 70 s
when app is repaired on b
then db runs on a

# A new constraint of one service moves all.
when a client sets constraints of app to [{"kind":"not-node","values":["a"]}]
then db runs on b within 10 s
then app runs on b within 40 s
when a client sets constraints of app to []

# So does "svc reassign".
when the record of app says owner "" seen Unknown prefer a
then db runs on a within 5 s
then app runs on a within 40 s

# A restart with a new stop timeout moves nothing.
given these are never apart: db app
when a client sets stop_timeout of db to 3000
when a client sets restart of db to 1
when 3 s pass
then the steps were -db@a +db@a

# A spread among its own services does not move it back and forth.
given host z1 zone east
given host z2 zone west
given x runs on z1 colocation twins group g
given y runs on z1 colocation twins group g
when a client sets constraints of x to [{"kind":"spread","key":"zone","limit":1}]
then x runs on z1 for 10 s

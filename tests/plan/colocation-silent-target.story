# A migration whose target does not answer keeps no service of the colocation down.
given host a
given host b
given db runs on a colocation shop
given app runs on a colocation shop
given these are never apart: db app
when an operator stops app
then app is Stopped within 2 s
when host b is cut off
when an operator migrates db to b
when an operator starts app
then app runs on a within 2 s
then the migration of db failed: it does not answer within 40 s
then db runs on a

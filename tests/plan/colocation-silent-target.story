# A migration whose target does not answer keeps no service of the colocation down.
given host a
given host b memory 100
given db runs on a colocation shop memory 50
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

# Nor does it keep them on a node that cannot run one of them.
when host b is back
given host c memory 100000
when 3 s pass
when host b is cut off
when an operator migrates db to b
given app is not installed on a
when app crashes
then app runs on c within 5 s
then db runs on c
